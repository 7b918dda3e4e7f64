package io.tollgate.kafka.heap.sim;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.heap.BudgetProbe;
import io.tollgate.kafka.heap.sim.Scenario.Change;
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
    static final double LAST_RESORT = 2.5;
    static final double HEADROOM = LAST_RESORT - REFUSAL_THRESHOLD;
    /** The part of the headroom that clients get. */
    static final double POOLS = HEADROOM * 9 / 10;

    /** The topic whose leader lacks the agent, so that nobody refuses its flood. */
    static final String FOLLOWED = "followed";

    final Scenario scenario;
    final Lines lines = new Lines();
    final SimulatedBroker broker;
    /** The only log of a topic that no flood writes to. */
    final List<FakeLog> quiet;

    long step;
    long minIdleMs;
    double budgetBytes;

    private final Map<String, String> settings;

    FloodedBroker(Scenario scenario, Random random) {
        this.scenario = scenario;
        settings = new HashMap<>(scenario.settings());
        minIdleMs = scenario.windowMs();
        budgetBytes = scenario.budgetBytes();
        broker = new SimulatedBroker(
                new FakeMachine(scenario.heapBytes(), random::nextLong), Simulation.settings(settings));
        if (scenario.has(Change.RESTART)) {
            broker.useDisk();
        }
        broker.lag = scenario.lag();
        broker.fetchedDuringEviction = scenario.fetchedDuringEviction();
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
        return 1 + BudgetProbe.CALM_TICK_MS * STEPS_IN_WINDOW / scenario.windowMs();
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

    long entries() {
        return broker.logs.stream().mapToLong(FakeLog::entries).sum();
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
