package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Runs a steady leak on a broker that crashes and restarts once its entries have begun to move to
 * disk. It must refuse nobody, lose no entry, and stay within the bound.
 */
final class RestartRun implements AutoCloseable {
    private static final int STEPS_IN_WINDOW = 64;
    private static final int BUDGET_ENTRIES = 2_400;
    private static final int WEIGHT = 2;
    private static final long BUDGET_BYTES = (long) BUDGET_ENTRIES * WEIGHT * FakeLog.PACKED_BYTES;

    /**
     * @param afterSteps since the stop before it, or since the first entries have moved to disk
     * @param wallClockMs by how much the wall clock moves until the broker is back
     */
    record Stop(int afterSteps, boolean isCrash, long wallClockMs) {}

    /** @param budgets what the leak adds in each window */
    record Drawn(double budgets, int topics, int partitions, int replicas, List<Stop> stops) {
        static Drawn of(Random random) {
            List<Stop> stops = Stream.generate(() -> new Stop(
                            1 + random.nextInt(random.nextBoolean() ? STEPS_IN_WINDOW / 8 : STEPS_IN_WINDOW),
                            random.nextBoolean(),
                            random.nextLong(-1, 3) * Simulation.HOUR))
                    .limit(1 + random.nextInt(4))
                    .toList();
            return new Drawn(
                    random.nextDouble(1, 4),
                    1 + random.nextInt(3),
                    1 + random.nextInt(2),
                    1 + random.nextInt(2),
                    stops);
        }
    }

    private final Drawn drawn;
    private final Lines lines = new Lines();
    private final SimulatedBroker broker;
    /** The leader of each partition of the leak. */
    private final List<FakeLog> leak = new ArrayList<>();
    /** This broker follows it. Its records have old timestamps. */
    private final FakeLog mirror;

    private long step;
    private long leaked;

    private RestartRun(Drawn drawn) {
        this.drawn = drawn;
        FakeMachine machine = new FakeMachine(4 * BUDGET_BYTES, new AtomicLong()::incrementAndGet);
        broker = new SimulatedBroker(machine, Simulation.settings(Map.of()));
        broker.keepsRecords = true;
        broker.duringStartup = this::checkBound;
        for (int i = 0; i < drawn.topics * drawn.partitions; i++) {
            leak.add(broker.addPartition("leak-" + i % drawn.topics, drawn.replicas)
                    .get(0));
        }
        broker.logs.forEach(log -> log.weight = WEIGHT);
        mirror = broker.addPartition("mirror", 1).get(0);
        mirror.replicas = 0;
    }

    static void check(Drawn drawn) {
        try (RestartRun run = new RestartRun(drawn)) {
            run.run();
        }
    }

    private void run() {
        while (broker.stored() == 0) {
            assertTrue(step < 10 * STEPS_IN_WINDOW, "the leak never moves to disk");
            serve(1);
        }
        for (Stop stop : drawn.stops) {
            serve(stop.afterSteps);
            assertEquals(0, broker.jmx("Faults"), "Faults");
            broker.machine.wallAheadMs += stop.wallClockMs;
            if (stop.isCrash) {
                broker.crash();
            } else {
                broker.restart();
            }
        }
        serve(STEPS_IN_WINDOW);
        broker.logs.forEach(FloodChecks::checkEachEntry);
        assertEquals(0, broker.jmx("Faults"), "Faults");
        assertEquals(
                List.of(),
                lines.soFar().stream()
                        .filter(line -> line.startsWith("Tollgate cannot"))
                        .toList());
    }

    private void serve(long steps) {
        for (long end = step + steps; step < end; step++) {
            double producers = drawn.budgets * BUDGET_ENTRIES / drawn.replicas * (step + 1) / STEPS_IN_WINDOW;
            for (; leaked < producers; leaked++) {
                List<FakeLog> led = List.of(leak.get((int) (leaked % leak.size())));
                assertTrue(broker.produce(Sender.of("leak", 1), broker.newProducerId(), led), "the leak is refused");
            }
            broker.recordsAheadMs = -Simulation.DAY / 2;
            broker.replicate(mirror, broker.newProducerId());
            broker.recordsAheadMs = 0;
            checkBound();
            broker.advance(Simulation.WINDOW / STEPS_IN_WINDOW);
        }
    }

    private void checkBound() {
        double state = (double) broker.stateBytes() / BUDGET_BYTES;
        assertTrue(state <= Bound.BUDGETS, "the state has " + state + " budgets");
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
