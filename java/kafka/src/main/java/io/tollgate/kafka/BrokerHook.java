package io.tollgate.kafka;

import io.tollgate.kafka.hooks.BrokerCallbacks;

/** @deprecated An old name of {@link BrokerCallbacks}. The agent does not use it. */
@Deprecated
public final class BrokerHook {
    private BrokerHook() {}

    public static void created(Object apis, Object quotaManagers) {
        BrokerCallbacks.created(apis, quotaManagers);
    }

    public static void closed(Object apis) {
        BrokerCallbacks.closed(apis);
    }

    public static boolean interceptProduce(Object apis, Object request) {
        return BrokerCallbacks.interceptProduce(apis, request);
    }

    public static boolean interceptAddToTransaction(Object apis, Object request) {
        return BrokerCallbacks.interceptAddToTransaction(apis, request);
    }

    public static boolean interceptEndTransaction(Object apis, Object request) {
        return BrokerCallbacks.interceptEndTransaction(apis, request);
    }
}
