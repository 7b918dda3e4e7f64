package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.FOLLOWED;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEPS_IN_WINDOW;

import io.tollgate.kafka.heap.sim.Scenario.Change;
import io.tollgate.kafka.heap.sim.Scenario.Flood;
import io.tollgate.kafka.heap.sim.Scenario.Habit;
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
    /** @param producers a hash of the producer IDs that the logs held after the floods */
    record Outcome(
            double peakBudgets,
            long refused,
            long forgotten,
            long forgottenActive,
            int producers,
            Set<FloodExcuse> excuses) {}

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
        broker.logs.forEach(checks::watchEvictions);
        if (scenario.has(Change.REPLACEMENT)) {
            broker.logs.forEach(log -> log.records = new ArrayList<>());
        }
    }

    private void addFloods() {
        List<List<List<FakeLog>>> topics = new ArrayList<>();
        for (Scenario.Topic topic : scenario.topics()) {
            topics.add(Stream.generate(() -> broker.addPartition(topic.name(), topic.replicas()))
                    .limit(topic.partitions())
                    .toList());
            topics.get(topics.size() - 1).forEach(logs -> logs.forEach(log -> log.isCompacted = topic.isCompacted()));
        }
        for (Flood flood : scenario.floods()) {
            List<List<FakeLog>> partitions = topics.get(flood.topic()).subList(0, flood.width());
            if (flood.habit() == Habit.WRITES_TO_UNGUARDED_LEADER) {
                partitions = List.of(broker.addPartition(FOLLOWED, 1));
                partitions.get(0).get(0).replicas = 0;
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
        for (; flooded.step < Scenario.WINDOWS * STEPS_IN_WINDOW || events.isPaused(); flooded.step++) {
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
                excuses.allowLastResortInInheritedHeadroom();
                broker.advance(scenario.windowMs() / STEPS_IN_WINDOW);
                checks.checkThatTheTickHasEvicted();
            }
            checks.checkThatForgettingHasCause();
            checks.checkOrderOfHarm(flooded.nowMs());
        }
        checks.checkOrderOfHarm(Long.MAX_VALUE);
        letEntriesBecomeIdle();
        checks.checkCountersAndLogMessages();
        Outcome outcome = new Outcome(
                checks.peakBudgets(),
                broker.refused(),
                broker.forgotten(),
                checks.forgottenActive(),
                broker.logs.stream().map(FakeLog::fingerprint).toList().hashCode(),
                excuses.needed);
        checks.checkThatAllEnds(flooders);
        return outcome;
    }

    /** Most floods keep over a budget active. Only their end shows where forgetting stops. */
    private void letEntriesBecomeIdle() {
        for (long endMs = flooded.nowMs() + flooded.minIdleMs; flooded.nowMs() < endMs; flooded.step++) {
            checks.noteCauseOfRefusals();
            broker.advance(flooded.minIdleMs / 16);
            checks.checkThatForgettingHasCause();
        }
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
        return "in window %.2f, with %.2f budgets packed and %.2f of transaction state"
                .formatted(
                        (double) flooded.nowMs() / scenario.windowMs(),
                        broker.probe().usage().packed() / flooded.budgetBytes,
                        broker.transactionBytes() / flooded.budgetBytes);
    }

    @Override
    public void close() {
        flooded.close();
    }
}
