package io.tollgate.kafka.sim;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.TickPauses;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.log.Lines;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * The broker of one {@link FloodRun}, with the values that all parts of the run read: the current
 * step, the settings in force, and the size of the state. A step is a 64th of a window.
 */
final class FloodedBroker implements AutoCloseable {
    static final int STEPS_IN_WINDOW = 64;

    // The thresholds of docs/heap.md, in budgets:
    static final double REFUSAL_THRESHOLD = 2;
    static final double CEILING = 2.5;
    static final double HEADROOM = CEILING - REFUSAL_THRESHOLD;
    /** The hysteresis of the limits on unpacked and packed entries, and the lowest such limit. */
    static final double SLACK = 1.0 / 16;

    /** For this time after a failed write, the store may count as blocked. */
    private static final long BLOCKED_MS = 60_000;

    /** The topic whose leader lacks the agent, so that nobody refuses its flood. */
    static final String FOLLOWED = "followed";

    final Scenario scenario;
    final Lines lines = new Lines();
    final SimulatedBroker broker;
    /** The only log of a topic that no flood writes to. */
    final List<FakeLog> quiet;

    long step;
    double budgetBytes;
    /** When the disk began to work again. It is in the future while the disk is full or fails. */
    long diskWorksSinceMs = Long.MIN_VALUE / 2;

    private final Map<String, String> settings;

    FloodedBroker(Scenario scenario, Random random) {
        this.scenario = scenario;
        settings = new HashMap<>(scenario.settings());
        budgetBytes = scenario.budgetBytes();
        FakeMachine machine = new FakeMachine(scenario.heapBytes(), random::nextLong);
        machine.windowMs = scenario.windowMs();
        broker = new SimulatedBroker(machine, Simulation.settings(settings));
        broker.keepsRecords = true;
        broker.lag = scenario.lag();
        broker.fetchedDuringMove = scenario.fetchedDuringMove();
        quiet = broker.addPartition("quiet", 1);
        broker.addPartition(Coordinator.TOPIC, scenario.coordinators());
        if (scenario.onLoneBroker() > 0) {
            broker.addLoneBroker(scenario.onLoneBroker());
        }
    }

    void change(String key, Object value) {
        settings.put(key, value.toString());
        broker.change(Simulation.settings(settings));
    }

    long nowMs() {
        return broker.machine.nowMs;
    }

    long stepsInTick() {
        return 1 + TickPauses.CALM_MS * STEPS_IN_WINDOW / scenario.windowMs();
    }

    boolean isHeapFull() {
        return broker.machine.liveBytes > 0;
    }

    /** A full heap leaves as much headroom as half the budget would. */
    double budgetOfPools() {
        return isHeapFull() ? budgetBytes / 2 : budgetBytes;
    }

    /** Returns the size of the sensors, in budgets. */
    double sensors() {
        return (double) broker.machine.sensors.count() * broker.machine.sensors.bytesEach / budgetBytes;
    }

    /** Returns the size of the packed entries in the heap, in budgets. */
    double packed() {
        return broker.logs.stream().mapToLong(FakeLog::packedBytes).sum() / budgetBytes;
    }

    /** Returns the size of the store's index, in budgets. */
    double index() {
        return broker.logs.stream().mapToLong(log -> Size.of(log).indexBytes()).sum() / budgetBytes;
    }

    /** Returns the size of transaction state, sensors and index, in budgets. */
    double pinned() {
        return broker.transactionBytes() / budgetBytes + sensors() + index();
    }

    /** Returns the size of all producer state and the sensors, in budgets. */
    double state() {
        return broker.stateBytes() / budgetBytes + sensors();
    }

    /** Returns the budgets by which entries and this transaction state exceed the stock limit. */
    double beyondStockLimit(long transactionBytes) {
        long entries = broker.logs.stream()
                .mapToLong(log -> log.entries() - log.openTransactions())
                .sum();
        double limit = Math.min(scenario.heapBytes(), 4 * budgetBytes);
        return (entries * ObjectSizes.HERE.smallEntry() + transactionBytes - limit) / budgetBytes;
    }

    boolean mayBeBlocked() {
        return nowMs() - BLOCKED_MS - TickPauses.CALM_MS < diskWorksSinceMs;
    }

    /** Whether the agent has failed the log directory, also in a load. */
    boolean hasFailed() {
        return broker.logs.stream().anyMatch(log -> log.in(broker.budget).hasFailed());
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
