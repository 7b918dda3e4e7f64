package io.tollgate.kafka;

import io.tollgate.kafka.hooks.QuotaCallbacks;

/** @deprecated An old name of {@link QuotaCallbacks}. The agent does not use it. */
@Deprecated
public final class QuotaHook {
    private QuotaHook() {}

    public static void addName(Object names) {
        QuotaCallbacks.addName(names);
    }

    public static boolean isOurs(String name) {
        return QuotaCallbacks.isOurs(name);
    }

    public static boolean interceptChange(Object quotaManagers, Object entity, String key, Object value) {
        return QuotaCallbacks.interceptChange(quotaManagers, entity, key, value);
    }
}
