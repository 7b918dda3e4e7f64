package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.POOLS;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEP_2;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEP_3;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks when a {@link FloodExcuse} applies in one {@link FloodRun}, and collects the excuses that
 * the run has needed.
 */
final class FloodExcuses {
    final Set<FloodExcuse> needed = EnumSet.noneOf(FloodExcuse.class);

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    /** For each excuse, the time up to which written entries may be evicted at the last resort. */
    private final Map<FloodExcuse, Long> lastResortUntilMs = new EnumMap<>(FloodExcuse.class);

    /** The time of the latest call of {@link #loseControl}. */
    private long lostControlMs = Long.MIN_VALUE;
    /** The maximum of the transaction state at any such call, in bytes. */
    private long inheritedBytes;

    FloodExcuses(FloodedBroker flooded) {
        this.flooded = flooded;
        scenario = flooded.scenario;
        broker = flooded.broker;
    }

    /** Call it when a promise is broken. It fails the run unless the excuse applies. */
    void use(FloodExcuse excuse, boolean applies, String failure) {
        assertTrue(applies, failure);
        needed.add(excuse);
    }

    /** Fails the run unless an excuse covers the eviction of an active entry from this time. */
    void useForActiveEntry(long writtenMs) {
        needed.add(lastResortUntilMs.keySet().stream()
                .filter(excuse -> writtenMs <= lastResortUntilMs.get(excuse))
                .findFirst()
                .orElseThrow(() -> new AssertionError("an active entry was forgotten")));
    }

    boolean hasAllowedLastResort() {
        return !lastResortUntilMs.isEmpty();
    }

    long lostControlMs() {
        return lostControlMs;
    }

    long inheritedBytes() {
        return inheritedBytes;
    }

    /** The broker finds state that it has not admitted, or no longer knows for whom. */
    void loseControl() {
        lostControlMs = flooded.nowMs();
        inheritedBytes = Math.max(inheritedBytes, broker.fixedBytesAfterTakeover());
        allowLastResortInDanger();
        broker.advance(0);
    }

    /** Only if the state is beyond step 2 now, and only until today's entries are idle. */
    void allowLastResortInDanger() {
        allowLastResortInDanger(0);
    }

    void allowLastResortInDanger(long furtherEntries) {
        if ((flooded.entries() + furtherEntries) * scenario.entryBytes() + broker.fixedBytes()
                > STEP_2 * flooded.budgetBytes) {
            allowLastResort(FloodExcuse.BEYOND_STEP_2_AFTER_A_CHANGE, flooded.nowMs() + flooded.minIdleMs * 5 / 4);
        }
    }

    /** Fixed state that this broker has not admitted stays in the reserve until Kafka ends it. */
    void allowLastResortInInheritedReserve() {
        if (Math.min(inheritedBytes, broker.fixedBytes()) > (STEP_3 - POOLS) * flooded.budgetBytes) {
            allowLastResort(FloodExcuse.INHERITED_STATE_IN_RESERVE, flooded.nowMs());
        }
    }

    void allowLastResort(FloodExcuse excuse, long untilMs) {
        lastResortUntilMs.merge(excuse, untilMs, Math::max);
    }

    /** In budgets. What this broker admits comes on top of what it has inherited. */
    double reserveBegins() {
        return Math.max(STEP_2, inheritedBytes / flooded.budgetBytes);
    }
}
