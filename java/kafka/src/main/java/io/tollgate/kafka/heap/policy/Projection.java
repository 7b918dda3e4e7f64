package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Plan.Room;
import io.tollgate.kafka.heap.policy.Trend.Rise;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/**
 * Asks the {@link Plan} what it would do with the state of a later time. So a forecast has no
 * thresholds of its own. It covers steps 1 and 2, because refusals then change the pace.
 *
 * @param rises in bytes, after a takeover. Those of entries stand under {@link Kind#PACKED}
 * @param unpackedBytes what the unpacked entries will take when they are packed
 * @param recentBytes the same for the entries that are too young to be idle
 */
public record Projection(Plan plan, Map<Kind, Rise> rises, long unpackedBytes, long recentBytes) {
    /** The time is exact to a few ten-thousandths of the horizon. */
    private static final int HALVINGS = 12;

    /** @param kind the one that grows most, by so many bytes */
    public record Forecast(int step, long inMs, Kind kind, double bytesPerMs) {}

    /**
     * @param underWay the step that has begun already, or 0
     * @return empty if nothing grows, or no further step begins within the horizon
     */
    public Optional<Forecast> nextStep(int underWay, long horizonMs) {
        Kind fastest = rises.keySet().stream()
                .max(Comparator.comparingDouble(kind -> rises.get(kind).within(horizonMs)))
                .orElseThrow();
        // Beyond that, step 1 is due and finds nothing to forget.
        int reached = Math.max(underWay, packed() > harmless(plan).overdue() ? 1 : 0);
        if (rises.get(fastest).perMs() == 0 || stepAt(horizonMs, reached) <= reached) {
            return Optional.empty();
        }
        long beforeMs = 0;
        long atMs = stepAt(0, reached) > reached ? 0 : horizonMs;
        for (int i = 0; i < HALVINGS; i++) {
            long middleMs = (beforeMs + atMs) / 2;
            if (stepAt(middleMs, reached) > reached) {
                atMs = middleMs;
            } else {
                beforeMs = middleMs;
            }
        }
        return Optional.of(new Forecast(
                stepAt(atMs, reached), atMs, fastest, rises.get(fastest).perMs()));
    }

    private int stepAt(long ms, int reached) {
        long packed = packed() + unpackedBytes + (long) rise(Kind.PACKED).within(ms);
        Plan later = planAt(ms, packed);
        if (reached > 0 && forgetsEnough()) {
            long active = Math.max(recentBytes, (long)
                    (rise(Kind.PACKED).perMs() * plan.policy().windowMs()));
            later = planAt(ms, Math.min(packed, Math.max(harmless(later).bytes(), active)));
        }
        return later.dueStep();
    }

    /** Step 1 spares some entries, and mode pack spares all. */
    private boolean forgetsEnough() {
        Room room = harmless(plan);
        long slack = room.overdue() - room.bytes();
        return plan.policy().allows(Capability.FORGET) && packed() <= Math.max(room.bytes(), recentBytes) + slack;
    }

    private Plan planAt(long ms, long packed) {
        Census now = plan.census();
        Amounts expected = Amounts.from(kind -> switch (kind.remedy) {
            case FORGET -> packed;
            case NONE -> now.expected().of(kind) + (long) rise(kind).within(ms);
            case PACK, EXPIRE -> 0;
        });
        Amounts held = Amounts.from(kind -> (long) (expected.of(kind) * heldShare(kind)));
        return Plan.of(plan.policy(), now.with(held, expected));
    }

    private double heldShare(Kind kind) {
        long expected = plan.census().expected().of(kind);
        return expected == 0 ? 1 : (double) plan.census().held().of(kind) / expected;
    }

    private Rise rise(Kind kind) {
        return rises.getOrDefault(kind, Rise.NONE);
    }

    private long packed() {
        return plan.census().held().of(Kind.PACKED);
    }

    private static Room harmless(Plan of) {
        return of.ladder().get(0).room();
    }
}
