package io.tollgate.kafka.heap.policy;

import java.util.List;

/**
 * How close the broker is to refusing new state. JMX shows it as {@code HeapLimitPercent}. It is
 * only reported, and decides nothing.
 *
 * @param percent from 0 to 100. It is rounded down, so 100 means that the limit is reached
 * @param kind the kind of state that contributes most
 */
public record Gauge(long percent, Kind kind) {
    private static final List<Kind> PINNED =
            List.of(Kind.PACKED, Kind.TRANSACTIONS, Kind.TRANSACTIONAL_IDS, Kind.SENSORS);

    /** Returns the gauge for a {@link Plan}. Only state that cannot leave the heap counts. */
    public static Gauge of(Plan plan) {
        List<Kind> refused = plan.rateLimitedKinds();
        if (!refused.isEmpty()) {
            return new Gauge(100, plan.pinned().largestOf(refused));
        }
        long threshold = plan.refusalThreshold();
        long percent = threshold <= 0 ? 0 : 100 * plan.pinned().of(Kind.ALL) / threshold;
        return new Gauge(Math.max(0, Math.min(100, percent)), plan.pinned().largestOf(PINNED));
    }
}
