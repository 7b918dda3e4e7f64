package io.tollgate.kafka.heap.policy;

/**
 * How close the broker is to evicting idle entries or to refusing new state, whichever is nearer.
 * JMX shows it as {@code HeapLimitPercent}. It is only reported, and decides nothing.
 *
 * @param percent from 0 to 100. It is rounded down, so 100 means that a limit is reached
 * @param kind the kind of state that contributes most to the nearest limit
 */
public record Gauge(long percent, Kind kind) {
    /**
     * Returns the gauge for the producer state on which a {@link Plan} is based. Memory that the
     * agent can free without harm, such as unpacked entries, does not count.
     */
    public static Gauge of(Plan plan) {
        Limits limits = plan.policy().limits();
        Amounts state = plan.usage().afterFailover();
        long evictAbove = plan.idleLimit().bytes();
        long refusalThreshold = limits.forAdmission(plan.usage()).refusalThreshold();
        long sensorLimit = plan.sensorLimit().bytes();
        long activeSensorCap = Plan.sensorCap(limits, plan.usage()) - sensorLimit;
        return of(state.largestIncompressible(), state.incompressible(), refusalThreshold)
                .orHigher(of(Kind.PACKED, state.of(Kind.PACKED), evictAbove))
                .orHigher(of(Kind.SENSORS, state.of(Kind.SENSORS) - sensorLimit, activeSensorCap));
    }

    private static Gauge of(Kind kind, long bytes, long limit) {
        return new Gauge(limit <= 0 ? 0 : Math.max(0, Math.min(100, 100 * bytes / limit)), kind);
    }

    private Gauge orHigher(Gauge other) {
        return other.percent > percent ? other : this;
    }

    /**
     * Returns the action that a plan calls for, numbered as in the JMX attribute {@code HeapStep}:
     * 2 to refuse new state, 1 to evict idle entries, and 0 for neither.
     */
    static int dueStep(Plan plan) {
        if (!plan.rateLimitedKinds().isEmpty()) {
            return 2;
        }
        return plan.usage().current().of(Kind.PACKED) > plan.idleLimit().bytes() ? 1 : 0;
    }
}
