package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.STEPS_IN_WINDOW;
import static java.util.stream.Collectors.toMap;

import io.tollgate.kafka.heap.BudgetProbe;
import io.tollgate.kafka.heap.sim.Scenario.Event;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Applies the events of a {@link Scenario} to the broker: leader moves, failovers, restarts, new
 * replicas and changed settings. It tells {@link FloodExcuses} of each event that excuses harm.
 */
final class FloodEvents {
    /** A reassigned topic has leaked for this many windows. */
    private static final int HISTORY_WINDOWS = 90;

    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";
    private static final String MODE = "producer.id.quota.mode";

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final Random random;
    private final FloodExcuses excuses;
    private final FloodChecks checks;

    /** The end offset of each log at the beginning of each step, by time. */
    private final NavigableMap<Long, Map<FakeLog, Long>> endOffsets = new TreeMap<>();

    /** Mode enforce comes back at this step; -1 while it holds. */
    private long pausedUntil = -1;

    FloodEvents(FloodedBroker flooded, Random random, FloodExcuses excuses, FloodChecks checks) {
        this.flooded = flooded;
        this.random = random;
        this.excuses = excuses;
        this.checks = checks;
        scenario = flooded.scenario;
        broker = flooded.broker;
    }

    /** Whether another mode than enforce is in force. */
    boolean isPaused() {
        return pausedUntil >= 0;
    }

    /** Applies the events that are due in the current step. */
    void beginStep() {
        endOffsets.put(flooded.nowMs(), broker.logs.stream().collect(toMap(log -> log, FakeLog::endOffset)));
        if (flooded.step == pausedUntil) {
            endPause();
        }
        for (Event event : scenario.events()) {
            if ((long) (event.at() * STEPS_IN_WINDOW) == flooded.step) {
                happen(event);
            }
        }
    }

    private void endPause() {
        pausedUntil = -1;
        flooded.change(MODE, "enforce");
        excuses.loseControl();
    }

    private void happen(Event event) {
        switch (event.change()) {
            case LEADER_MOVE -> broker.moveLeaders();
            case FAILOVER -> {
                broker.failOver();
                checks.noteCauseOfRefusals();
                excuses.allowLastResortAboveRefusalThreshold();
                broker.advance(BudgetProbe.BUSY_TICK_MS);
            }
            case RESTART -> {
                if (random.nextBoolean()) {
                    crash();
                } else {
                    restart(broker::restart);
                    excuses.loseControl();
                }
            }
            case REASSIGNMENT -> reassign();
            case REPLACEMENT -> replace();
            case FULL_HEAP -> broker.machine.liveBytes = scenario.heapBytes() * 9 / 10;
            case SMALLER_SHARE -> {
                double part = random.nextDouble(0.6, 1);
                flooded.budgetBytes *= part;
                flooded.change(SHARE, scenario.share() * part);
                excuses.loseControl();
            }
            case LONGER_IDLE_TIME -> {
                flooded.minIdleMs = scenario.ms(random.nextDouble(1, 1.5));
                flooded.change(MIN_IDLE, flooded.minIdleMs);
                excuses.allowLastResortAboveRefusalThreshold();
            }
            case PAUSE -> {
                pausedUntil = flooded.step + 1 + random.nextInt(STEPS_IN_WINDOW / 4);
                flooded.change(MODE, List.of("pack", "observe", "off").get(random.nextInt(3)));
            }
        }
    }

    /** Entries that the replay brings back excuse nothing, unless they are still active. */
    private void crash() {
        excuses.loseControl();
        checks.checkThatForgettingHasCause();
        excuses.allowLastResortAboveRefusalThreshold(forgottenButActive());
        restart(broker::crash);
    }

    /** Counts active entries evicted at the last resort, by a guess, or at a shorter idle time. */
    private long forgottenButActive() {
        Map.Entry<Long, Map<FakeLog, Long>> idle = endOffsets.floorEntry(flooded.nowMs() - flooded.minIdleMs);
        long count = 0;
        for (FakeLog log : broker.logs) {
            count += log.records.stream()
                    .skip(idle == null ? 0 : idle.getValue().getOrDefault(log, 0L))
                    .filter(record -> !log.has(record.producerId()))
                    .count();
        }
        return count;
    }

    private void restart(Runnable stopAndStart) {
        checks.beforeRestart();
        stopAndStart.run();
    }

    /** The leak was slow, so it brings hardly any active entries. */
    private void reassign() {
        int partitions = 1 + random.nextInt(3);
        int producers = (int) (random.nextDouble(0.5, 4) * scenario.budgetEntries() / partitions);
        for (int partition = 0; partition < partitions; partition++) {
            FakeLog log = broker.addPartition("moved", 1).get(0);
            checks.watchEvictions(log);
            log.replicas = 0;
            log.records = new ArrayList<>();
            checks.catchUp(log, broker.history(producers, scenario.ms(HISTORY_WINDOWS), scenario.weight()));
        }
    }

    /** What the old broker held counts as inherited. The history beyond that excuses nothing. */
    private void replace() {
        excuses.loseControl();
        checks.checkThatForgettingHasCause();
        Map<FakeLog, List<PackedEntry>> records = new HashMap<>();
        broker.logs.forEach(log -> records.put(log, log.erase()));
        endOffsets.clear();
        restart(broker::restart);
        broker.logs.forEach(log -> checks.catchUp(log, records.get(log)));
    }
}
