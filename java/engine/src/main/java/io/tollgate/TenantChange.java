package io.tollgate;

/** A change of one tenant. src/jni/simple/tenant_limits.rs has the same kinds. Not API. */
record TenantChange(int kind, long keys, double perHour, double burst) {
    static final TenantChange CLEAR_KEY_LIMIT = new TenantChange(1, 0, 0, 0);
    static final TenantChange UNLIMITED = new TenantChange(3, 0, 0, 0);
    static final TenantChange CLEAR_QUOTA = new TenantChange(4, 0, 0, 0);
    static final TenantChange RESET = new TenantChange(5, 0, 0, 0);

    static TenantChange keyLimit(long keys) {
        return new TenantChange(0, keys, 0, 0);
    }

    static TenantChange quota(double perHour, double burst) {
        return new TenantChange(2, 0, perHour, burst);
    }
}
