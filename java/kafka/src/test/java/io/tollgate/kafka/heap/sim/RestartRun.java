package io.tollgate.kafka.heap.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.sim.FakeRequests.Sender;
import io.tollgate.kafka.log.Lines;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Runs a steady leak on a broker that crashes and restarts, and on a twin that never stops. If the
 * twin refuses nobody and forgets no active producer, then neither may the other broker.
 *
 * <p>docs/heap.md states two limits. The stops begin when the leak's partitions have forgotten. And
 * each stop can add a fifth to the idle time, so the twin's idle time is that much longer.
 */
final class RestartRun implements AutoCloseable {
    private static final double IDLE_TIME_ADDED_BY_STOP = 0.2;
    private static final int STEPS_IN_WINDOW = 64;
    private static final int BUDGET_ENTRIES = 1_200;
    private static final int WEIGHT = 4;

    /**
     * @param afterSteps since the stop before it, or since the leak's partitions have all forgotten
     * @param wallClockMs by how much the wall clock moves until the broker is back
     */
    record Stop(int afterSteps, boolean isCrash, long wallClockMs) {}

    /**
     * @param windowMs the idle time at first
     * @param raise the factor by which an operator raises the idle time at the first stop
     * @param budgets what the leak adds in each window
     */
    record Drawn(
            long windowMs, double raise, double budgets, int topics, int partitions, int replicas, List<Stop> stops) {
        static Drawn of(Random random) {
            List<Stop> stops = Stream.generate(() -> new Stop(
                            1 + random.nextInt(random.nextBoolean() ? STEPS_IN_WINDOW / 8 : STEPS_IN_WINDOW),
                            random.nextBoolean(),
                            random.nextLong(-1, 3) * Simulation.HOUR))
                    .limit(1 + random.nextInt(4))
                    .toList();
            double raise = random.nextInt(4) == 0 ? random.nextDouble(1, 1.5) : 1;
            // The twin begins to refuse at nearly two budgets in its idle time.
            double budgets = random.nextDouble(1, 1.9) / raise / stretch(stops);
            return new Drawn(
                    Simulation.MINUTE * (2 + random.nextInt(14)),
                    raise,
                    budgets,
                    1 + random.nextInt(3),
                    1 + random.nextInt(2),
                    1 + random.nextInt(2),
                    stops);
        }
    }

    private final Drawn drawn;
    private final boolean isTwin;
    private final Lines lines = new Lines();
    private final SimulatedBroker broker;
    /** The replicas of each partition of the leak. */
    private final List<List<FakeLog>> leak = new ArrayList<>();
    /** This broker follows it. Its records have old timestamps. */
    private final FakeLog mirror;
    /** When each producer has written, by a clock that stands still while the broker is down. */
    private final Map<Long, Long> writtenMs = new HashMap<>();

    private long idleMs;
    private long step;
    private long leaked;
    private long refused;
    private long forgottenActive;

    private RestartRun(Drawn drawn, boolean isTwin) {
        this.drawn = drawn;
        this.isTwin = isTwin;
        idleMs = drawn.windowMs;
        long heapBytes = 4L * BUDGET_ENTRIES * WEIGHT * FakeLog.PACKED_BYTES;
        broker = new SimulatedBroker(new FakeMachine(heapBytes, new AtomicLong()::incrementAndGet), settings());
        broker.useDisk();
        broker.beforeWrite = (log, producerId) -> writtenMs.put(producerId, broker.machine.nowMs);
        broker.afterRefusal = () -> refused++;
        for (int i = 0; i < drawn.topics * drawn.partitions; i++) {
            leak.add(broker.addPartition("leak-" + i % drawn.topics, drawn.replicas));
        }
        broker.logs.forEach(log -> log.weight = WEIGHT);
        mirror = broker.addPartition("mirror", 1).get(0);
        mirror.replicas = 0;
        broker.logs.forEach(log -> log.afterRemoval = this::countIfActive);
    }

    /** Returns whether the twin did no harm, so that the promise applied. */
    static boolean check(Drawn drawn) {
        try (RestartRun twin = new RestartRun(drawn, true)) {
            twin.run();
            if (twin.refused > 0 || twin.forgottenActive > 0) {
                return false;
            }
        }
        try (RestartRun run = new RestartRun(drawn, false)) {
            run.run();
            assertEquals(0, run.refused, "refused requests");
            assertEquals(0, run.forgottenActive, "active entries that were forgotten");
            assertEquals(List.of(), run.linesWith("Tollgate forgets active", "Tollgate cannot"));
            assertEquals(run.mirror.added, run.mirror.entries(), "entries of the mirror");
        }
        return true;
    }

    private static double stretch(List<Stop> stops) {
        return 1 + IDLE_TIME_ADDED_BY_STOP * stops.size();
    }

    private Settings settings() {
        double factor = isTwin ? stretch(drawn.stops) : 1;
        return Simulation.settings(Map.of(Setting.MIN_IDLE.key, Long.toString((long) (factor * idleMs))));
    }

    private void countIfActive(long producerId) {
        if (broker.machine.nowMs - writtenMs.get(producerId) < idleMs) {
            forgottenActive++;
        }
    }

    private void run() {
        while (leak.stream().flatMap(List::stream).anyMatch(log -> log.added == log.entries())) {
            assertTrue(step < 10 * STEPS_IN_WINDOW, "the leak is never forgotten");
            serve(1);
        }
        for (Stop stop : drawn.stops) {
            serve(stop.afterSteps);
            idleMs = (long) (drawn.raise * drawn.windowMs);
            broker.change(settings());
            if (!isTwin) {
                stopAndStart(stop);
            }
        }
        serve((long) (1.25 * drawn.raise * stretch(drawn.stops) * STEPS_IN_WINDOW));
        assertEquals(0, broker.jmx("Faults"), "Faults");
    }

    private void stopAndStart(Stop stop) {
        broker.machine.wallAheadMs += stop.wallClockMs;
        if (stop.isCrash) {
            broker.crash();
        } else {
            broker.restart();
        }
        writeToMirror(true);
    }

    private void serve(long steps) {
        for (long end = step + steps; step < end; step++) {
            double producers = drawn.budgets * BUDGET_ENTRIES / drawn.replicas * (step + 1) / STEPS_IN_WINDOW;
            for (; leaked < producers; leaked++) {
                FakeLog led = leak.get((int) (leaked % leak.size())).get(0);
                broker.produce(Sender.of("leak", 1), broker.newProducerId(), List.of(led));
            }
            if (step % 8 == 0) {
                writeToMirror(false);
            }
            broker.advance(drawn.windowMs / STEPS_IN_WINDOW);
        }
    }

    private void writeToMirror(boolean isCatchingUp) {
        mirror.isCatchingUp = isCatchingUp;
        broker.recordsAheadMs = -Simulation.DAY / 2;
        broker.replicate(mirror, broker.newProducerId());
        broker.recordsAheadMs = 0;
    }

    private List<String> linesWith(String... beginnings) {
        return lines.soFar().stream()
                .filter(line -> Stream.of(beginnings).anyMatch(line::startsWith))
                .toList();
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
