package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.FloodedBroker.Partition;
import io.tollgate.kafka.heap.Scenario.Event;
import io.tollgate.kafka.heap.Scenario.Flood;
import io.tollgate.kafka.log.Lines;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/** Runs the {@link Scenario} of one seed, and checks the promises of docs/heap.md after each step. */
final class FloodRun implements AutoCloseable {
    private static final int STEPS_IN_WINDOW = 240;
    /** The ID of a producer that keeps writing. */
    private static final long STEADY = 7;
    /** "About five eighths of the heap": step 3, and what writers may add until the budget's thread runs. */
    private static final double MOST_BUDGETS = 2.5 + 5.0 / 16;

    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";

    /** @param producers a hash of the producer IDs that the logs held when the floods ended */
    record Outcome(double peakBudgets, long refused, long forgotten, long forgottenActive, int producers) {}

    final Scenario scenario;

    private final Lines lines = new Lines();
    private final Random random;
    private final FloodedBroker broker;
    private final Partition quiet;
    private final FakeLog followed;
    private final long stepMs;
    private long step;
    /** Until then, heap.md allows the last resort. */
    private long lastResortUntilMs = -1;

    private long forgottenActive;
    private int linesBeforeStart;
    private long peakBytes;

    FloodRun(long seed) {
        // The first numbers of neighbouring seeds are alike.
        random = new Random(new SplittableRandom(seed).nextLong());
        scenario = Scenario.draw(random);
        stepMs = scenario.windowMs() / STEPS_IN_WINDOW;
        broker = new FloodedBroker(scenario, random);
        quiet = broker.addTopic("quiet");
        followed = broker.addTopic("followed").led();
        followed.replicas = 0;
    }

    Outcome run() {
        for (; step < Scenario.WINDOWS * STEPS_IN_WINDOW; step++) {
            scenario.events().stream()
                    .filter(event -> stepOf(event.at()) == step)
                    .forEach(this::happen);
            scenario.floods().forEach(this::flood);
            bystanders();
            broker.advance(stepMs);
            checkBound();
            checkOrderOfHarm();
        }
        checkCountersAndLines();
        Outcome outcome = new Outcome(
                (double) peakBytes / scenario.budgetBytes(),
                broker.refused,
                broker.forgotten,
                broker.forgottenActive,
                broker.logs.stream().map(FakeLog::producerIds).toList().hashCode());
        checkThatAllEnds();
        return outcome;
    }

    private static long stepOf(double windows) {
        return (long) (windows * STEPS_IN_WINDOW);
    }

    private void happen(Event event) {
        switch (event.change()) {
            case LEADER_MOVE -> broker.moveLeaders();
            case RESTART -> {
                checkCountersAndLines();
                linesBeforeStart = lines.soFar().size();
                broker.restart();
                forgottenActive = 0;
                allowLastResort();
            }
            case SMALLER_SHARE -> {
                broker.change(SHARE, scenario.share() * random.nextDouble(0.6, 1));
                allowLastResort();
            }
            case LONGER_IDLE_TIME -> {
                broker.change(MIN_IDLE, scenario.ms(random.nextDouble(1, 1.5)));
                allowLastResort();
            }
        }
    }

    /** Until the entries of today are idle. */
    private void allowLastResort() {
        lastResortUntilMs = broker.machine.nowMs + scenario.ms(2);
    }

    private void flood(Flood flood) {
        if (step < stepOf(flood.from()) || step >= stepOf(flood.to())) {
            return;
        }
        double inStep = flood.budgets() * scenario.budgetBytes() / broker.bytesOfProducer(flood) / STEPS_IN_WINDOW;
        for (long n = (long) (step * inStep); n < (long) ((step + 1) * inStep); n++) {
            request(flood, userOf(flood, random.nextInt(flood.users())), random.nextInt(flood.addresses()), n);
        }
    }

    private static String userOf(Flood flood, int number) {
        return flood.kind() + "-" + number;
    }

    private boolean request(Flood flood, String user, long address, long number) {
        List<Partition> partitions = broker.topics.get(flood.topic()).subList(0, flood.width());
        return switch (flood.kind()) {
            case ENTRIES -> broker.produce(user, address, user, partitions);
            case COMMITTED_TRANSACTIONS -> broker.transact(user, address, partitions, true);
            case OPEN_TRANSACTIONS -> broker.transact(user, address, partitions, false);
            case TRANSACTIONAL_IDS -> broker.newTransactionalId(user, address);
            case SENSORS -> broker.produce(user, address, "producer-" + number, List.of());
            case REPLICATED_ENTRIES -> {
                broker.replicate(followed);
                allowLastResort();
                yield true;
            }
        };
    }

    /** A client that adds little is never refused, unless it shares a flood's user and address. */
    private void bystanders() {
        if (step % (STEPS_IN_WINDOW / 4) == 0) {
            assertTrue(step == 0 || quiet.led().has(STEADY), "a quiet topic has lost a producer that keeps writing");
            broker.append(quiet, STEADY);
        }
        if (step % (STEPS_IN_WINDOW / 2) == 1) {
            assertTrue(broker.produce("neighbour", 1, "neighbour", List.of(quiet)), "another user is refused");
            String shared = userOf(scenario.floods().get(0), 0);
            assertTrue(broker.produce(shared, 99, "other host", List.of(quiet)), "another address is refused");
        }
        // Only once, because an ID stays for the whole run.
        if (step == stepOf(2) + scenario.budgetEntries() % stepOf(2)) {
            assertTrue(broker.newTransactionalId("job", 1), "another user's transactional ID is refused");
            assertTrue(broker.transact("other job", 1, List.of(quiet), true), "another user's transaction is refused");
        }
    }

    private void checkBound() {
        peakBytes = Math.max(peakBytes, broker.stateBytes());
        assertTrue(peakBytes <= MOST_BUDGETS * scenario.budgetBytes(), () -> "the state has " + peakBytes + " bytes");
    }

    /** A leader forgets no active producer where refusing would have been enough. */
    private void checkOrderOfHarm() {
        if (broker.machine.nowMs > lastResortUntilMs) {
            assertEquals(forgottenActive, broker.forgottenActive, "active entries that were forgotten");
        }
        forgottenActive = broker.forgottenActive;
    }

    private void checkCountersAndLines() {
        Forgetter forgetter = broker.budget.forgetter;
        assertEquals(broker.refused, broker.countedRefusals(), "HeapRefusals");
        assertEquals(broker.forgotten, forgetter.entries(), "Forgotten");
        // The budget takes an entry for active until a mark shows that it is not.
        assertTrue(broker.forgottenActive <= forgetter.early(), "ForgottenEarly");
        assertEquals(broker.refused > 0, count("Tollgate refuses new producers") > 0, "a line about refusals");
        assertEquals(forgetter.early() > 0, count("Tollgate forgets active") > 0, "a line about the last resort");
        assertTrue(broker.forgotten == 0 || count("Tollgate forgets") > 0, "a line about forgetting");
        assertEquals(0, broker.budget.faults.count(), "Faults");
    }

    /** When Kafka has let the floods' state expire, each step has ended, and the log has said so. */
    private void checkThatAllEnds() {
        for (FakeLog log : broker.logs) {
            log.afterRemoval = null;
            log.expirationMs = scenario.ms(scenario.transactionalIdWindows());
        }
        for (int i = 0; i < 16 * (scenario.transactionalIdWindows() + scenario.transactionWindows() + 3); i++) {
            broker.advance(scenario.windowMs() / 16);
        }
        assertEquals(0, broker.budget.steps.highest(), "HeapStep");
        for (String what : List.of("forgets idle producers", "refuses new producers", "forgets active producers")) {
            assertEquals(count("Tollgate " + what), count("Tollgate no longer " + what), what);
        }
        for (Flood flood : scenario.floods()) {
            assertTrue(request(flood, userOf(flood, 0), 0, -1), flood.kind() + " is still refused");
        }
    }

    private long count(String beginning) {
        return lines.soFar().stream()
                .skip(linesBeforeStart)
                .filter(line -> line.startsWith(beginning))
                .count();
    }

    /** For the message of a failure. */
    String moment() {
        return "in window %.2f, with %.2f budgets packed and %.2f that cannot go"
                .formatted(
                        (double) broker.machine.nowMs / scenario.windowMs(),
                        (double) broker.budget.usage.packed() / scenario.budgetBytes(),
                        (double) broker.budget.usage.fixed() / scenario.budgetBytes());
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
