package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Plan.SizeLimit;
import io.tollgate.kafka.heap.policy.Trend.Growth;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Asks the {@link Plan} what it would do with the state of a later time. So a forecast has no
 * thresholds of its own. It covers steps 1 and 2, because refusals then change the pace.
 *
 * @param growths in bytes, after a takeover: those of packed entries and of each kind of fixed state
 * @param recentBytes the packed size of the entries that are too young to be idle
 */
public record Projection(Plan plan, Map<Kind, Growth> growths, long recentBytes) {
    private static final long HORIZON_MS = 14 * 86_400_000L;

    /** @param kind the one that grows most, by so many bytes */
    public record Forecast(int step, long inMs, Kind kind, double bytesPerMs) {}

    /**
     * @param underWay the step that has begun already, or 0
     * @return empty if nothing grows, or no further step begins within the horizon
     */
    public Optional<Forecast> nextStep(int underWay) {
        Kind fastest = growths.keySet().stream()
                .max(Comparator.comparingDouble(kind -> growths.get(kind).within(HORIZON_MS)))
                .orElseThrow();
        // Beyond that, step 1 is due and finds nothing to forget.
        int reached = Math.max(underWay, packed() > plan.idleLimit().assistAbove() ? 1 : 0);
        if (growths.get(fastest).within(HORIZON_MS) == 0 || stepAt(HORIZON_MS, reached) <= reached) {
            return Optional.empty();
        }
        long beforeMs = 0;
        long atMs = stepAt(0, reached) > reached ? 0 : HORIZON_MS;
        // To a second, or to one per cent.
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

    /** Step 1 spares some entries, and mode pack spares all. */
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
