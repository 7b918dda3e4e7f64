package io.tollgate.kafka.sim;

import static io.tollgate.kafka.sim.FloodedBroker.FOLLOWED;
import static io.tollgate.kafka.sim.FloodedBroker.STEPS_IN_WINDOW;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.Scenario.Flood;
import io.tollgate.kafka.sim.Scenario.Habit;
import io.tollgate.kafka.store.run.StoreException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Runs the {@link Scenario} of one seed, step by step. In each step {@link FloodEvents} changes the
 * broker, each {@link Flooder} and the {@link LightClients} send requests, and {@link FloodChecks}
 * checks the promises of docs/heap.md.
 */
final class FloodRun implements AutoCloseable {
    /** @param fingerprint a hash of the logs' sizes after the floods */
    record Outcome(long refused, long stored, int fingerprint, Set<FloodExcuse> excuses) {}

    final Scenario scenario;

    private final Random random;
    private final FloodedBroker flooded;
    private final SimulatedBroker broker;
    private final FloodExcuses excuses;
    private final FloodChecks checks;
    private final FloodEvents events;
    private final List<Flooder> flooders = new ArrayList<>();
    private final LightClients lightClients;

    FloodRun(long seed) {
        random = Simulation.randomOf(seed);
        scenario = Scenario.draw(random);
        flooded = new FloodedBroker(scenario, random);
        broker = flooded.broker;
        excuses = new FloodExcuses(flooded);
        checks = new FloodChecks(flooded, excuses);
        events = new FloodEvents(flooded, random, excuses, checks);
        lightClients = new LightClients(flooded, flooders, excuses);
        addFloods();
    }

    private void addFloods() {
        List<List<List<FakeLog>>> topics = new ArrayList<>();
        for (Scenario.Topic topic : scenario.topics()) {
            topics.add(Stream.generate(() -> broker.addPartition(topic.name(), topic.replicas()))
                    .limit(topic.partitions())
                    .toList());
        }
        for (Flood flood : scenario.floods()) {
            List<List<FakeLog>> partitions = topics.get(flood.topic()).subList(0, flood.width());
            if (flood.habit() == Habit.WRITES_TO_UNGUARDED_LEADER) {
                partitions = List.of(broker.addPartition(FOLLOWED, 1));
                partitions.get(0).get(0).replicas = 0;
                excuses.expectUnrefusedEntries();
            }
            if (flood.habit() == Habit.NUMBERS_ITS_CLIENT_ID) {
                broker.machine.sensors.bytesEach = (int) (flooded.budgetBytes / 1_000);
            }
            flooders.add(new Flooder(flood, scenario, broker, random, partitions));
        }
        broker.logs.forEach(log -> log.weight = scenario.weight());
    }

    Outcome run() {
        broker.advance(0);
        lightClients.start();
        try {
            for (; !isOver(); flooded.step++) {
                runStep();
            }
            // A lookup makes the agent pack other entries, so on a blocked disk it can fail, too.
            if (!flooded.hasFailed()) {
                broker.logs.forEach(FloodChecks::checkEachEntry);
            }
        } catch (UncheckedIOException | StoreException e) {
            assertTrue(flooded.hasFailed(), e.toString());
        }
        int fingerprint =
                broker.logs.stream().map(FakeLog::fingerprint).toList().hashCode();
        Outcome outcome = new Outcome(broker.refused(), broker.stored(), fingerprint, excuses.needed);
        if (flooded.hasFailed()) {
            checks.checkTheFailure();
        } else {
            checks.checkCountersAndLogMessages();
            events.repairDisk();
            checks.checkThatAllEnds(flooders);
        }
        return outcome;
    }

    private boolean isOver() {
        return flooded.hasFailed() || flooded.step >= Scenario.WINDOWS * STEPS_IN_WINDOW && !events.isPaused();
    }

    private void runStep() {
        events.beginStep();
        if (events.isPaused()) {
            checks.checkStepInPause(() -> {
                sendRequests();
                broker.advance(scenario.windowMs() / STEPS_IN_WINDOW);
            });
        } else {
            sendRequests();
            checks.checkBounds();
            checks.checkThatTheStepWasTaken();
            broker.advance(scenario.windowMs() / STEPS_IN_WINDOW);
            checks.checkThatTheTickHasMoved();
        }
        checks.checkThatMovingHasCause();
        checks.checkThatNothingIsLost();
    }

    private void sendRequests() {
        for (Flooder flooder : flooders) {
            flooder.send((double) flooded.step / STEPS_IN_WINDOW, (double) (flooded.step + 1) / STEPS_IN_WINDOW);
        }
        lightClients.send();
        checks.noteCauseOfRefusals();
    }

    /** For the message of a failure. */
    String moment() {
        return "in window %.2f, with budgets of %.2f packed, %.2f index, %.2f transaction state and %.2f sensors"
                .formatted(
                        (double) flooded.nowMs() / scenario.windowMs(),
                        flooded.packed(),
                        flooded.index(),
                        broker.transactionBytes() / flooded.budgetBytes,
                        flooded.sensors());
    }

    @Override
    public void close() {
        flooded.close();
    }
}
