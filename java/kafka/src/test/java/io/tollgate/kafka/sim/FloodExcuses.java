package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.FloodedBroker.HEADROOM;
import static io.tollgate.kafka.sim.FloodedBroker.REFUSAL_THRESHOLD;
import static io.tollgate.kafka.sim.FloodedBroker.SLACK;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.EnumSet;
import java.util.Set;

/**
 * Tracks when a {@link FloodExcuse} applies in one {@link FloodRun}, and collects the excuses that
 * the run has needed.
 */
final class FloodExcuses {
    final Set<FloodExcuse> needed = EnumSet.noneOf(FloodExcuse.class);

    private final FloodedBroker flooded;
    private final SimulatedBroker broker;

    /** The maximum of the transaction state at any call of {@link #loseControl}, in bytes. */
    private long inheritedTransactionBytes;
    /** The maximum of the state that could not leave the heap at any such call, in bytes. */
    private double inheritedBytes;
    /** The state that could not leave the heap just after the failover, in bytes. */
    private double failoverBytes;
    /** Whether the logs have got entries that this broker could not refuse. */
    private boolean hasUnrefusedEntries;

    FloodExcuses(FloodedBroker flooded) {
        this.flooded = flooded;
        broker = flooded.broker;
    }

    /** Call it when a promise is broken. It fails the run unless the excuse applies. */
    void use(FloodExcuse excuse, boolean applies, String failure) {
        assertTrue(applies, failure);
        needed.add(excuse);
    }

    /** Fails the run unless an excuse covers this state, in budgets, which exceeds the bound. */
    void useForState(double state) {
        String failure = "the state has " + state + " budgets";
        // Unpacked and packed entries each keep the slack, and writers assist at twice that.
        double unexplained = state - HEADROOM - 4 * SLACK;
        if (unexplained <= inheritedBytes / flooded.budgetBytes) {
            needed.add(FloodExcuse.INHERITED_STATE_BEYOND_CEILING);
        } else if (unexplained <= failoverBytes / flooded.budgetBytes) {
            needed.add(FloodExcuse.FAILOVER_BESIDE_OTHER_PINNED_STATE);
        } else if (isPackedWithinStockLimit(state)) {
            needed.add(FloodExcuse.PACKED_WITHIN_STOCK_LIMIT);
        } else {
            // A small share does not lower the size at which the directory fails.
            boolean fits = state * flooded.budgetBytes <= Bound.BUDGETS * flooded.scenario.heapBytes() / 4;
            assertTrue(fits, failure);
            useForBlockedStore(failure);
        }
    }

    /** Whether this state, in budgets, exceeds the bound only by entries that must not move. */
    boolean isPackedWithinStockLimit(double state) {
        return hasUnrefusedEntries
                && flooded.beyondStockLimit(broker.transactionBytes()) <= FloodChecks.STALE
                && state - flooded.packed() <= Bound.BUDGETS;
    }

    void useForBlockedStore(String failure) {
        use(FloodExcuse.BLOCKED_STORE_WITHOUT_REFUSALS, flooded.mayBeBlocked() && hasUnrefusedEntries, failure);
    }

    /** Call it before the logs get entries from a load, another leader or another mode. */
    void expectUnrefusedEntries() {
        hasUnrefusedEntries = true;
    }

    /** The broker finds state that it has not admitted, or no longer knows for whom. */
    void loseControl() {
        expectUnrefusedEntries();
        inheritedTransactionBytes = Math.max(inheritedTransactionBytes, broker.transactionBytesAfterFailover());
        broker.advance(0);
        inheritedBytes = Math.max(inheritedBytes, stuckBytes());
    }

    void noteFailover() {
        failoverBytes = stuckBytes();
    }

    private double stuckBytes() {
        boolean canMove = !flooded.mayBeBlocked() && flooded.beyondStockLimit(broker.transactionBytes()) > 0;
        return (flooded.pinned() + (canMove ? 0 : flooded.packed())) * flooded.budgetBytes;
    }

    /** Returns where the headroom begins, in budgets. Inherited transactions can raise that. */
    double headroomBegins() {
        return Math.max(REFUSAL_THRESHOLD, inheritedTransactionBytes / flooded.budgetBytes);
    }
}
