package io.tollgate.kafka.hooks;

import io.tollgate.kafka.admit.Guard;
import io.tollgate.kafka.log.AgentLog;

/**
 * Called by the hooked {@code kafka.server.KafkaApis}. Public only because Kafka's package calls
 * it. No method throws.
 */
public final class BrokerCallbacks {
    private BrokerCallbacks() {}

    /** A broker has created its KafkaApis, and serves no client yet. */
    public static void created(Object apis, Object quotaManagers) {
        try {
            FeatureState features = InstalledAgent.features();
            BrokerGuards.Adapters adapters = same -> features.generation.adapter(same, features.parts);
            InstalledAgent.runtime().guards.created(adapters, apis, quotaManagers);
        } catch (LinkageError noRuntime) {
            AgentLog.disabled(noRuntime.toString());
        }
    }

    /** The broker has stopped serving. */
    public static void closed(Object apis) {
        InstalledAgent.runtime().guards.closed(apis);
    }

    /** @return true: the agent answers the produce request, and KafkaApis must not handle it */
    public static boolean interceptProduce(Object apis, Object request) {
        Guard guard = guardOf(apis);
        return guard != null && (request == null || guard.interceptProduce(request));
    }

    /** The same for a request that adds partitions or offsets to a transaction. */
    public static boolean interceptAddToTransaction(Object apis, Object request) {
        Guard guard = guardOf(apis);
        return guard != null && guard.interceptAddToTransaction(request);
    }

    /** The same for a request that commits or aborts a transaction. */
    public static boolean interceptEndTransaction(Object apis, Object request) {
        Guard guard = guardOf(apis);
        return guard != null && guard.interceptEndTransaction(request);
    }

    /** The same for a request for a producer ID. */
    public static boolean interceptInit(Object apis, Object request) {
        Guard guard = guardOf(apis);
        return guard != null && guard.interceptInit(request);
    }

    /** This thread is done with its request for a producer ID, whatever became of it. */
    public static void initHandled(Object apis) {
        Guard guard = guardOf(apis);
        if (guard != null) {
            guard.initHandled();
        }
    }

    private static Guard guardOf(Object apis) {
        return InstalledAgent.runtime().guards.guardOf(apis);
    }
}
