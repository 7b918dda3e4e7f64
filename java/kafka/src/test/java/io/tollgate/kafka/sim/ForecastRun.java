package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * One steady flood that a seed draws, over minutes or days. It either gets refused or levels off
 * before that. A flood of entries goes to disk, and so raises no alarm. The forecasts along the
 * way are compared with what happens. {@link Weeks} has the loads with a rhythm, and those that
 * peak near a step.
 */
final class ForecastRun implements AutoCloseable {
    private static final int STEPS = 300;
    private static final long MINUTE = 60_000;
    private static final long HOUR = 60 * MINUTE;
    /** The interval at which Kafka looks for expired entries. */
    private static final long CHECK_MS = 10 * MINUTE;
    /** Of the way to the step. */
    private static final double BURST = 0.1;

    private static final long BUDGET_BYTES = 400_000;
    /** The size of a packed entry of weight 2, with its share of the index, rounded up. */
    private static final int LARGE_ENTRY_BYTES = 76;

    private static final Sender LEAK = Sender.of("leak", 1).withClientId("orders-sink");

    enum Habit {
        WRITES(null),
        TAKES_TRANSACTIONAL_ID("Flink: docs/clients.md"),
        LEAVES_OPEN("commit or abort");

        /** What the warning advises, or null if no warning is due. */
        private final String cure;

        Habit(String cure) {
            this.cure = cure;
        }
    }

    enum Event {
        NONE,
        RESTART,
        FAILOVER,
        BURST
    }

    /**
     * @param weight see {@link FakeLog#weight}. With 2, a packed entry takes about 75 bytes
     * @param fillMs in which the flood would reach the refusal threshold if
     *     nothing moved to disk, and nothing expired
     * @param level Kafka's expiration, in that time. Below 1 the state levels off in time
     */
    record Drawn(
            Habit habit, String mode, int replicas, int weight, long fillMs, double level, Event event, int eventStep) {
        static Drawn by(Random random) {
            boolean levelsOff = random.nextBoolean();
            Event event = Event.values()[random.nextInt(Event.values().length)];
            long fillMs = (long) (HOUR * Math.pow(140, random.nextDouble()));
            // Kafka checks only now and then. This run rounds arrivals and checks to its steps.
            double overdue = (double) CHECK_MS / fillMs + 2.0 / STEPS;
            // As heap.md says, a peak beyond two thirds may raise an alarm.
            double highest = 2.0 / 3 - (event == Event.BURST ? BURST : 0) - overdue;
            return new Drawn(
                    Habit.values()[random.nextInt(Habit.values().length)],
                    random.nextBoolean() ? "enforce" : "pack",
                    1 + random.nextInt(3),
                    1 + random.nextInt(2),
                    fillMs,
                    levelsOff ? random.nextDouble(0.2, highest) : random.nextDouble(1.3, 5),
                    event,
                    random.nextInt(levelsOff ? STEPS : STEPS / 4));
        }

        long expirationMs() {
            return (long) (level * fillMs);
        }
    }

    private record Reading(long atMs, long inMs, long percent) {}

    final Drawn drawn;

    private final Lines lines = new Lines();
    private final SimulatedBroker broker;
    private final List<FakeLog> led;
    private final List<Reading> readings = new ArrayList<>();

    ForecastRun(long seed) {
        Random random = Simulation.randomOf(seed);
        drawn = Drawn.by(random);
        String expiration = Long.toString(drawn.expirationMs());
        broker = new SimulatedBroker(
                new FakeMachine(4 * BUDGET_BYTES, random::nextLong),
                Simulation.settings(Map.of(
                        "producer.id.quota.mode", drawn.mode,
                        "producer.id.expiration.ms", expiration,
                        "transaction.max.timeout.ms", expiration,
                        "transactional.id.expiration.ms", expiration)));
        // KRaft opens its metadata log first, and gives it an expiration of its own.
        broker.addPartition("__cluster_metadata", 1);
        led = broker.addPartition("events", drawn.replicas).subList(0, 1);
        broker.addPartition(Coordinator.TOPIC, drawn.replicas);
        for (FakeLog log : broker.logs.subList(1, broker.logs.size())) {
            log.weight = drawn.habit == Habit.WRITES ? drawn.weight : 1;
            log.expirationMs = drawn.habit == Habit.WRITES ? drawn.expirationMs() : 0;
        }
    }

    void run() {
        double perStep = producersToThreshold() / STEPS;
        for (int step = 0; step < 3 * STEPS / 2 && broker.probe().steps().highest() == 0; step++) {
            if (step == drawn.eventStep) {
                happen();
            }
            broker.machine.nowMs += drawn.fillMs / STEPS - 1_000;
            send((long) ((step + 1) * perStep) - (long) (step * perStep));
            broker.advance(1_000);
            if (step * (drawn.fillMs / STEPS) % CHECK_MS < drawn.fillMs / STEPS) {
                broker.expire();
            }
            readings.add(new Reading(
                    broker.machine.nowMs,
                    1_000 * broker.probe().forecaster().nextStepInSeconds(),
                    broker.jmx("HeapLimitPercent")));
        }
        boolean harms = drawn.level > 1 && drawn.habit != Habit.WRITES;
        assertEquals(harms, broker.jmx("HeapStep") > 0, "whether refusals have begun");
        if (harms) {
            checkTimes(broker.machine.nowMs);
            checkLogMessages();
        } else {
            long peak = readings.stream().mapToLong(Reading::percent).max().orElseThrow();
            assertTrue(peak <= 66, "the flood should stay below two thirds, but the gauge showed " + peak);
            assertEquals(List.of(), warnings());
            assertEquals(List.of(), readings.stream().filter(it -> it.inMs >= 0).toList());
        }
        assertEquals(readings.get(readings.size() - 1).inMs, 1_000 * broker.jmx("HeapNextStepSeconds"));
        assertEquals(0, broker.jmx("Faults"));
    }

    private double producersToThreshold() {
        return switch (drawn.habit) {
            case WRITES ->
                2.0 * BUDGET_BYTES / (drawn.weight == 1 ? FakeLog.PACKED_BYTES : LARGE_ENTRY_BYTES) / drawn.replicas;
            case LEAVES_OPEN -> 2.0 * BUDGET_BYTES / ObjectSizes.HERE.openTransaction() / drawn.replicas;
            case TAKES_TRANSACTIONAL_ID ->
                2.0
                        * BUDGET_BYTES
                        / (SimulatedBroker.ENTRIES_FOR_ID * FakeLog.PACKED_BYTES)
                        / Math.min(2, drawn.replicas);
        };
    }

    private void happen() {
        switch (drawn.event) {
            case NONE -> {}
            case RESTART -> broker.restart();
            case FAILOVER -> broker.failOver();
            case BURST -> send((long) (BURST * producersToThreshold()));
        }
    }

    private void send(long producers) {
        for (long n = 0; n < producers; n++) {
            long id = broker.newProducerId();
            switch (drawn.habit) {
                case WRITES -> broker.produce(LEAK, id, led);
                case LEAVES_OPEN -> broker.begin(LEAK, id, led);
                case TAKES_TRANSACTIONAL_ID -> {
                    // The coordinator gets the requests of those that it has taken over, too.
                    for (int i = 0; i < broker.machine.coordinated; i++) {
                        broker.init(LEAK, broker.newProducerId());
                    }
                }
            }
        }
    }

    /**
     * From a quarter of the time left, the step must be in sight. The forecast is of the limit. The
     * first refusal comes later, because a transactional client first uses up its pool.
     */
    private void checkTimes(long stepMs) {
        long limitMs = readings.stream()
                .filter(it -> it.percent == 100)
                .mapToLong(Reading::atMs)
                .findFirst()
                .orElse(stepMs);
        assertTrue(limitMs > 0.9 * stepMs, "the limit came at " + limitMs + ", and the step only at " + stepMs);
        for (Reading reading : readings) {
            double leftMs = stepMs - reading.atMs;
            if (leftMs < stepMs / 4.0 && reading.atMs < limitMs) {
                assertTrue(reading.percent >= 70, reading + " raises no alert");
                // At the very end, the gauge's rounding is more than half of the time left.
                double toLimitMs = limitMs - reading.atMs;
                double roundingMs = leftMs > stepMs / 5.0 ? 0 : stepMs / 50.0;
                assertTrue(
                        reading.inMs >= 0
                                && reading.inMs > toLimitMs / 1.5 - roundingMs
                                && reading.inMs < toLimitMs * 1.5 + roundingMs,
                        reading + ", but the limit came at " + limitMs);
            }
        }
    }

    /** Each startup logs at most one warning for each horizon that the forecast has passed. */
    private void checkLogMessages() {
        List<String> warnings = warnings();
        long horizons = readings.stream()
                .filter(it -> it.inMs >= 0 && it.inMs < 72 * HOUR)
                .map(it -> it.inMs < HOUR ? 3 : it.inMs < 24 * HOUR ? 2 : 1)
                .distinct()
                .count();
        int startups = drawn.event == Event.RESTART ? 2 : 1;
        assertTrue(
                warnings.size() >= 1 && warnings.size() <= startups * horizons,
                warnings + " for " + horizons + " horizons");
        String last = warnings.get(warnings.size() - 1);
        String beginning = drawn.mode.equals("pack") ? "expects that mode enforce would " : "expects to ";
        for (String part : List.of(beginning + "refuse new producers", "user leak", "at 0.0.0.1", drawn.habit.cure)) {
            assertTrue(last.contains(part), part + " is not in: " + last);
        }
    }

    private List<String> warnings() {
        return lines.soFar().stream()
                .filter(line -> line.startsWith("Tollgate expects"))
                .toList();
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
