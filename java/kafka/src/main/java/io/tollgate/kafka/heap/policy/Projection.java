package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.heap.policy.Trend.Growth;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts when the broker begins to refuse new state. It extrapolates the state that cannot leave
 * the heap, and asks {@link Plan} what it would do at that size. So the forecast has no thresholds
 * of its own. It does not predict a full disk.
 *
 * @param growths the expected growth of each kind of state. For packed entries, it is that of the
 *     store's index
 */
public record Projection(Plan plan, Map<Kind, Growth> growths) {
    private static final long HORIZON_MS = 14 * 86_400_000L;

    /**
     * The prediction that refusals will begin in {@code inMs} milliseconds.
     *
     * @param kind the kind of state that grows most
     * @param bytesPerMs the growth rate of that kind
     */
    public record Forecast(long inMs, Kind kind, double bytesPerMs) {}

    /** Returns when refusals begin. The result is empty if growth brings none within two weeks. */
    public Optional<Forecast> refusals() {
        Kind fastest = growths.keySet().stream()
                .max(Comparator.comparingDouble(kind -> growths.get(kind).within(HORIZON_MS)))
                .orElseThrow();
        if (growths.get(fastest).within(HORIZON_MS) == 0 || !refusesAt(HORIZON_MS)) {
            return Optional.empty();
        }
        long beforeMs = 0;
        long atMs = refusesAt(0) ? 0 : HORIZON_MS;
        // Binary search, to a precision of one second or one per cent.
        while (atMs - beforeMs > Math.max(1_000, atMs / 100)) {
            long middleMs = (beforeMs + atMs) / 2;
            if (refusesAt(middleMs)) {
                atMs = middleMs;
            } else {
                beforeMs = middleMs;
            }
        }
        return Optional.of(new Forecast(atMs, fastest, growths.get(fastest).perMs()));
    }

    private boolean refusesAt(long ms) {
        UsageSnapshot now = plan.usage();
        Amounts afterFailover = Amounts.from(
                kind -> growths.containsKey(kind) ? now.afterFailover().of(kind) + growthOf(kind, ms) : 0);
        Amounts current = Amounts.from(kind -> (long) (afterFailover.of(kind) * currentFraction(kind)));
        UsageSnapshot later = now.with(current, afterFailover, now.indexBytes() + growthOf(Kind.PACKED, ms));
        return !Plan.of(plan.policy(), later).rateLimitedKinds().isEmpty();
    }

    private long growthOf(Kind kind, long ms) {
        return (long) growths.get(kind).within(ms);
    }

    private double currentFraction(Kind kind) {
        long afterFailover = plan.usage().afterFailover().of(kind);
        return afterFailover == 0 ? 1 : (double) plan.usage().current().of(kind) / afterFailover;
    }
}
