package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.FloodedBroker.STEPS_IN_WINDOW;

import io.tollgate.kafka.keep.TickPauses;
import io.tollgate.kafka.sim.Scenario.Event;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Applies the events of a {@link Scenario} to the broker: leader moves, failovers, restarts, new
 * replicas, changed settings and bad disks. It tells {@link FloodExcuses} of each event that
 * excuses harm.
 */
final class FloodEvents {
    /** A reassigned topic has leaked for this many windows. */
    private static final int HISTORY_WINDOWS = 90;

    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MODE = "producer.id.quota.mode";

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final Random random;
    private final FloodExcuses excuses;
    private final FloodChecks checks;

    /** Mode enforce comes back at this step; -1 while it holds. */
    private long pausedUntil = -1;
    /** The disk works again from this step on; -1 while it does. */
    private long blockedUntil = -1;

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
        if (flooded.step == blockedUntil) {
            repairDisk();
        }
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
                excuses.noteFailover();
                broker.advance(TickPauses.BUSY_MS);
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
            case FULL_DISK -> block(() -> broker.machine.freeBytes = () -> 0);
            case FAILING_DISK -> block(() -> broker.disk.setFailing(true));
            case PAUSE -> {
                excuses.expectUnrefusedEntries();
                pausedUntil = flooded.step + 1 + random.nextInt(STEPS_IN_WINDOW / 4);
                flooded.change(MODE, List.of("pack", "observe", "off").get(random.nextInt(3)));
            }
        }
    }

    private void block(Runnable harmDisk) {
        harmDisk.run();
        blockedUntil = flooded.step + 1 + random.nextInt(2 * STEPS_IN_WINDOW);
        flooded.diskWorksSinceMs = Long.MAX_VALUE;
    }

    void repairDisk() {
        blockedUntil = -1;
        broker.machine.freeBytes = () -> Long.MAX_VALUE;
        broker.disk.setFailing(false);
        flooded.diskWorksSinceMs = Math.min(flooded.diskWorksSinceMs, flooded.nowMs());
    }

    private void crash() {
        excuses.loseControl();
        restart(broker::crash);
    }

    private void restart(Runnable stopAndStart) {
        checks.beforeRestart();
        stopAndStart.run();
    }

    private void reassign() {
        excuses.expectUnrefusedEntries();
        int partitions = 1 + random.nextInt(3);
        int producers = (int) (random.nextDouble(0.5, 4) * scenario.budgetEntries() / partitions);
        for (int partition = 0; partition < partitions; partition++) {
            FakeLog log = broker.addPartition("moved", 1).get(0);
            log.replicas = 0;
            checks.catchUp(log, broker.history(producers, scenario.ms(HISTORY_WINDOWS), scenario.weight()));
        }
    }

    /** What the old broker held counts as inherited. */
    private void replace() {
        excuses.loseControl();
        Map<FakeLog, List<PackedEntry>> records = new HashMap<>();
        broker.logs.forEach(log -> records.put(log, log.erase()));
        restart(broker::restart);
        broker.logs.forEach(log -> checks.catchUp(log, records.get(log)));
    }
}
