package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Plan.SizeLimit;
import io.tollgate.kafka.heap.policy.Trend.Growth;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts when the broker begins its next harmful <i>step</i>: step 1 evicts idle entries, and
 * step 2 refuses new state. JMX numbers the steps in the same way.
 *
 * <p>It extrapolates the size of the state, and asks {@link Plan} what it would do at that size. So
 * the forecast has no thresholds of its own. It does not predict the last resort, because refusals
 * change the growth rate before that.
 *
 * @param growths the expected growth of each kind of state, in bytes per millisecond
 * @param recentBytes the packed size of the entries that were written too recently to be evicted in
 *     step 1
 */
public record Projection(Plan plan, Map<Kind, Growth> growths, long recentBytes) {
    private static final long HORIZON_MS = 14 * 86_400_000L;

    /**
     * The prediction that a step will begin in {@code inMs} milliseconds.
     *
     * @param kind the kind of state that grows most
     * @param bytesPerMs the growth rate of that kind
     */
    public record Forecast(int step, long inMs, Kind kind, double bytesPerMs) {}

    /**
     * Returns the next step that will begin within two weeks. The result is empty if there is none,
     * or if no state grows.
     *
     * @param underWay the step that has begun already, or 0
     */
    public Optional<Forecast> nextStep(int underWay) {
        Kind fastest = growths.keySet().stream()
                .max(Comparator.comparingDouble(kind -> growths.get(kind).within(HORIZON_MS)))
                .orElseThrow();
        // Far above its limit, step 1 is due already, even if it finds nothing to evict.
        int reached = Math.max(underWay, packed() > plan.idleLimit().assistAbove() ? 1 : 0);
        if (growths.get(fastest).within(HORIZON_MS) == 0 || stepAt(HORIZON_MS, reached) <= reached) {
            return Optional.empty();
        }
        long beforeMs = 0;
        long atMs = stepAt(0, reached) > reached ? 0 : HORIZON_MS;
        // Binary search, to a precision of one second or one per cent.
        while (atMs - beforeMs > Math.max(1_000, atMs / 100)) {
            long middleMs = (beforeMs + atMs) / 2;
            if (stepAt(middleMs, reached) > reached) {
                atMs = middleMs;
            } else {
                beforeMs = middleMs;
            }
        }
        return Optional.of(new Forecast(
                stepAt(atMs, reached), atMs, fastest, growths.get(fastest).perMs()));
    }

    private int stepAt(long ms, int reached) {
        long packed = packed() + (long) growths.get(Kind.PACKED).within(ms);
        Plan later = planAt(ms, packed);
        if (reached > 0 && forgetsEnough()) {
            long active = Math.max(recentBytes, (long)
                    (growths.get(Kind.PACKED).perMs() * plan.policy().windowMs()));
            later = planAt(ms, Math.min(packed, Math.max(later.idleLimit().bytes(), active)));
        }
        return Gauge.dueStep(later);
    }

    /**
     * Whether step 1 succeeds in keeping the size of packed entries constant. It fails if the
     * settings forbid eviction, or if most entries are protected, as in compacted topics.
     */
    private boolean forgetsEnough() {
        SizeLimit limit = plan.idleLimit();
        long slack = limit.assistAbove() - limit.bytes();
        return plan.policy().allows(Capability.FORGET) && packed() <= Math.max(limit.bytes(), recentBytes) + slack;
    }

    private Plan planAt(long ms, long packed) {
        UsageSnapshot now = plan.usage();
        Amounts afterFailover = Amounts.from(kind -> switch (kind.remedy) {
            case FORGET -> packed;
            case NONE -> now.afterFailover().of(kind) + (long) growths.get(kind).within(ms);
            case PACK, EXPIRE -> 0;
        });
        Amounts current = Amounts.from(kind -> (long) (afterFailover.of(kind) * currentFraction(kind)));
        return Plan.of(plan.policy(), now.with(current, afterFailover));
    }

    private double currentFraction(Kind kind) {
        long afterFailover = plan.usage().afterFailover().of(kind);
        return afterFailover == 0 ? 1 : (double) plan.usage().current().of(kind) / afterFailover;
    }

    private long packed() {
        return plan.usage().current().of(Kind.PACKED);
    }
}
