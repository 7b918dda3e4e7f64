package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.LAST_RESORT;
import static io.tollgate.kafka.heap.sim.FloodedBroker.POOLS;
import static io.tollgate.kafka.heap.sim.FloodedBroker.REFUSAL_THRESHOLD;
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
        inheritedBytes = Math.max(inheritedBytes, broker.transactionBytesAfterFailover());
        allowLastResortAboveRefusalThreshold();
        broker.advance(0);
    }

    /** If the state exceeds the refusal threshold, allows the last resort until it is idle. */
    void allowLastResortAboveRefusalThreshold() {
        allowLastResortAboveRefusalThreshold(0);
    }

    void allowLastResortAboveRefusalThreshold(long furtherEntries) {
        if ((flooded.entries() + furtherEntries) * scenario.entryBytes() + broker.transactionBytes()
                > REFUSAL_THRESHOLD * flooded.budgetBytes) {
            allowLastResort(
                    FloodExcuse.BEYOND_REFUSAL_THRESHOLD_AFTER_A_CHANGE, flooded.nowMs() + flooded.minIdleMs * 5 / 4);
        }
    }

    /** Transaction state that this broker has not admitted takes headroom until Kafka ends it. */
    void allowLastResortInInheritedHeadroom() {
        if (Math.min(inheritedBytes, broker.transactionBytes()) > (LAST_RESORT - POOLS) * flooded.budgetBytes) {
            allowLastResort(FloodExcuse.INHERITED_STATE_IN_HEADROOM, flooded.nowMs());
        }
    }

    void allowLastResort(FloodExcuse excuse, long untilMs) {
        lastResortUntilMs.merge(excuse, untilMs, Math::max);
    }

    /** Returns where the headroom begins, in budgets. Inherited state can move that up. */
    double headroomBegins() {
        return Math.max(REFUSAL_THRESHOLD, inheritedBytes / flooded.budgetBytes);
    }
}
