package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.FOLLOWED;
import static io.tollgate.kafka.heap.sim.FloodedBroker.HEADROOM;
import static io.tollgate.kafka.heap.sim.FloodedBroker.LAST_RESORT;
import static io.tollgate.kafka.heap.sim.FloodedBroker.POOLS;
import static io.tollgate.kafka.heap.sim.FloodedBroker.REFUSAL_THRESHOLD;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEPS_IN_WINDOW;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.BudgetProbe;
import io.tollgate.kafka.heap.sim.FakeRequests.Sender;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the promises of docs/heap.md during one {@link FloodRun}: the state is bounded, each
 * refusal and eviction has a cause, and metrics and log messages tell the truth. It measures the
 * fake logs, and asks {@link FloodExcuses} before it fails. Sizes without a unit are in budgets.
 */
final class FloodChecks {
    /** Unpacked entries, and what arrives until the background thread or a writer acts. */
    private static final double BEYOND_LAST_RESORT = Bound.BUDGETS - LAST_RESORT;

    private static final double SENSORS = 0.5;
    private static final double MIN_SENSORS = 0.125;
    private static final double MIN_PACKED = 0.125;
    /** Beside transaction state, eviction begins this far below the refusal threshold. */
    private static final double BEFORE_REFUSALS = 1.0 / 16;
    /** A topic with no more than this loses nothing by timestamps while fuller ones have more. */
    private static final double SMALL_TOPIC = 1.0 / 16;
    /** An eviction stops this far below its limit. */
    private static final double EVICTION_SLACK = 1.0 / 16;
    /** The plan follows each kind of state in steps of a 64th. */
    private static final double STALE = 3.0 / 64;

    /** The log must have this entry until it is idle. */
    private record Write(FakeLog log, long producerId, long timeMs, long idleMs) {}

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final FloodExcuses excuses;

    /** The records that each log has copied since the latest startup. */
    private final Map<FakeLog, List<PackedEntry>> copied = new HashMap<>();

    private final Queue<Write> active = new ArrayDeque<>();

    /** When each topic last lost entries while it had more than an equal share of the limit. */
    private final Map<String, Long> evictedAsFullTopicMs = new HashMap<>();
    /** When entries were last evicted while the state exceeded the last resort. */
    private long evictedBeyondLastResortMs = Long.MIN_VALUE;

    /** The latest step in which a refusal had a cause. */
    private long refusalCauseStep = Long.MIN_VALUE;

    /** The maximum of the transaction state in each step so far, in bytes. */
    private final NavigableMap<Long, Long> transactionBytesByStep = new TreeMap<>();

    private long forgottenBeforeStep;
    private long forgottenActive;
    private double peakBudgets;

    // Since the latest startup:
    private int linesBefore;
    private long forgottenBefore;
    private long observedRefusals;

    FloodChecks(FloodedBroker flooded, FloodExcuses excuses) {
        this.flooded = flooded;
        this.excuses = excuses;
        scenario = flooded.scenario;
        broker = flooded.broker;
        broker.beforeWrite =
                (log, id) -> active.add(new Write(log, id, flooded.nowMs(), flooded.nowMs() + flooded.minIdleMs));
        broker.afterRefusal = this::checkThatRefusalHasCause;
        flooded.quiet.get(0).afterRemoval = id -> checkThatHistoryWentFirst();
    }

    double peakBudgets() {
        return peakBudgets;
    }

    long forgottenActive() {
        return forgottenActive;
    }

    /** Checks the counters before a restart resets them. */
    void beforeRestart() {
        checkCountersAndLogMessages();
        linesBefore = flooded.lines.soFar().size();
        forgottenBefore = broker.forgotten();
        observedRefusals = 0;
        copied.clear();
    }

    /** Runs a step in another mode than enforce, which must neither refuse nor evict. */
    void checkStepInPause(Runnable step) {
        long refused = broker.refused();
        long forgotten = broker.forgotten();
        long counted = broker.jmx("HeapRefusals");
        step.run();
        assertEquals(refused, broker.refused(), "refusals in a pause");
        assertEquals(forgotten, broker.forgotten(), "forgotten in a pause");
        observedRefusals += broker.jmx("HeapRefusals") - counted;
    }

    /** Lets the log copy these records, and checks the bound on the state meanwhile. */
    void catchUp(FakeLog log, List<PackedEntry> records) {
        copied.put(log, records);
        broker.afterArrivals = this::checkThatTheCopyIsBounded;
        broker.catchUp(log, records);
        broker.afterArrivals = () -> {};
    }

    /** The end of the step would be too late: the next tick hides the peak. */
    private void checkThatTheCopyIsBounded() {
        double state = broker.stateBytes() / flooded.budgetBytes;
        double max = Math.max(LAST_RESORT, broker.transactionBytes() / flooded.budgetBytes + MIN_PACKED)
                + BEYOND_LAST_RESORT;
        assertTrue(state <= max, "a copy has brought the state to " + state + " budgets");
    }

    /** The quiet topic has lost an entry, so only small topics may have history left. */
    private void checkThatHistoryWentFirst() {
        long idleBeforeMs = broker.machine.wallMs() - flooded.minIdleMs;
        copied.forEach((log, records) -> {
            Set<PackedEntry> ofLeader = new HashSet<>(records);
            long history = log.packedEntries()
                    .filter(entry -> ofLeader.contains(entry) && entry.lastTimeMs() < idleBeforeMs)
                    .count();
            long ofTopic = broker.logs.stream()
                    .filter(other -> other.topic().equals(log.topic()))
                    .mapToLong(FakeLog::packedBytes)
                    .sum();
            assertTrue(
                    history <= flooded.quiet.get(0).added || ofTopic <= SMALL_TOPIC * flooded.budgetBytes,
                    "a quiet topic loses entries beside " + history + " entries of history");
        });
    }

    /** Records the transaction state of this step, and whether a refusal would have a cause. */
    void noteCauseOfRefusals() {
        transactionBytesByStep.merge(flooded.step, broker.transactionBytes(), Math::max);
        double refusalThreshold = flooded.isHeapFull() ? 1 : REFUSAL_THRESHOLD;
        if (broker.stateBytesAfterFailover() >= (refusalThreshold - STALE) * flooded.budgetBytes
                || flooded.sensors() >= MIN_SENSORS) {
            refusalCauseStep = flooded.step;
        }
    }

    /** Kafka may have ended some of the state since the background thread last counted it. */
    private void checkThatRefusalHasCause() {
        noteCauseOfRefusals();
        assertTrue(refusalCauseStep >= flooded.step - flooded.stepsInTick(), "a refusal below the refusal threshold");
    }

    /** Nothing is forgotten while the packed entries fit into one budget. */
    void checkThatForgettingHasCause() {
        long inStep = broker.forgotten() - forgottenBeforeStep;
        forgottenBeforeStep += inStep;
        double packed = (flooded.entries() + inStep) * scenario.entryBytes() / flooded.budgetBytes;
        if (inStep > 0 && packed < 1 - STALE) {
            double transactions = Collections.max(transactionBytesByStep
                            .tailMap(flooded.step - flooded.stepsInTick())
                            .values())
                    / flooded.budgetBytes;
            double limit = Math.max(MIN_PACKED, REFUSAL_THRESHOLD - BEFORE_REFUSALS - transactions);
            excuses.use(
                    FloodExcuse.TRANSACTIONS_DISPLACE_ENTRIES,
                    packed >= limit - STALE,
                    "entries were forgotten at " + packed + " budgets");
        }
    }

    void watchEvictions(FakeLog log) {
        log.afterStep = freedBytes -> noteEviction(log.topic(), freedBytes);
    }

    /** Whatever its excuse, the last resort may act only at its threshold, and on a full topic. */
    private void noteEviction(String topic, long freedBytes) {
        Map<String, Long> byTopic = new HashMap<>(Map.of(topic, freedBytes));
        broker.logs.forEach(log -> byTopic.merge(log.topic(), log.packedBytes(), Long::sum));
        byTopic.values().removeIf(bytes -> bytes == 0);
        long packed = byTopic.values().stream().mapToLong(Long::longValue).sum();
        // Only a tick notices that the coordinator has ended some state.
        long transactions = transactionBytesByStep.tailMap(flooded.step - flooded.stepsInTick()).values().stream()
                .reduce(broker.transactionBytes(), Math::max);
        long limit = broker.probe().planner().policy().limits().lastResort() - transactions;
        if (packed > limit) {
            evictedBeyondLastResortMs = flooded.nowMs();
            if (byTopic.getOrDefault(FOLLOWED, 0L) > (HEADROOM - POOLS) * flooded.budgetBytes) {
                excuses.allowLastResort(FloodExcuse.UNGUARDED_LEADER, flooded.nowMs());
            }
        }
        if (byTopic.get(topic) > (limit - EVICTION_SLACK * flooded.budgetBytes) / byTopic.size()) {
            evictedAsFullTopicMs.put(topic, flooded.nowMs());
        }
    }

    /** An alert relies on HeapStep, also after a pause in which the step was only announced. */
    void checkThatTheStepWasTaken() {
        long shown = broker.probe().steps().highest();
        List<Long> done = List.of(
                1L,
                broker.forgotten() - forgottenBefore,
                broker.refused(),
                broker.probe().forgetter().early());
        assertTrue(done.get((int) shown) > 0, "HeapStep is " + shown + ", which has not happened");
    }

    void checkBounds() {
        double state = broker.stateBytes() / flooded.budgetBytes;
        double transactions = broker.transactionBytes() / flooded.budgetBytes;
        double sensors = flooded.sensors();
        peakBudgets =
                Math.max(peakBudgets, excuses.inheritedBytes() > REFUSAL_THRESHOLD * flooded.budgetBytes ? 0 : state);
        if (transactions > LAST_RESORT || state > Bound.BUDGETS) {
            boolean isInherited = transactions <= excuses.headroomBegins() + HEADROOM
                    && state <= transactions + MIN_PACKED + BEYOND_LAST_RESORT;
            excuses.use(
                    FloodExcuse.INHERITED_STATE_BEYOND_LAST_RESORT, isInherited, "the state has " + state + " budgets");
        }
        if (sensors > SENSORS + HEADROOM) {
            boolean areInherited = flooded.nowMs() <= excuses.lostControlMs() + 2 * FakeSensors.WINDOW_MS;
            excuses.use(FloodExcuse.INHERITED_SENSORS, areInherited, "the sensors have " + sensors + " budgets");
        }
        checkThatFailoverFits();
    }

    void checkThatTheTickHasEvicted() {
        double packed = broker.logs.stream().mapToLong(FakeLog::packedBytes).sum() / flooded.budgetBytes;
        double limit = Math.max(MIN_PACKED, LAST_RESORT - broker.transactionBytes() / flooded.budgetBytes);
        assertTrue(packed <= limit, "a tick has left " + packed + " budgets packed, with a limit of " + limit);
    }

    /** A lone broker loads what each coordinator has admitted from its part of the headroom. */
    private void checkThatFailoverFits() {
        double transactions = broker.transactionBytesAfterFailover() / flooded.budgetBytes;
        if (transactions > excuses.headroomBegins() + HEADROOM) {
            double headrooms = HEADROOM * scenario.onLoneBroker() / scenario.maxReplicas();
            excuses.use(
                    FloodExcuse.VERY_UNEVEN_RACKS,
                    transactions <= excuses.headroomBegins() + headrooms,
                    "a failover would bring " + transactions + " budgets");
        } else if (transactions > LAST_RESORT) {
            excuses.needed.add(FloodExcuse.INHERITED_STATE_BEYOND_LAST_RESORT);
        }
    }

    /** A leader forgets no active producer where refusing would have been enough. */
    void checkOrderOfHarm(long nowMs) {
        long nextStepMs = scenario.windowMs() / STEPS_IN_WINDOW + BudgetProbe.BUSY_TICK_MS;
        while (!active.isEmpty() && active.peek().idleMs - nextStepMs <= nowMs) {
            Write write = active.remove();
            if (write.idleMs > flooded.nowMs() && !write.log.has(write.producerId)) {
                forgottenActive++;
                assertTrue(
                        evictedBeyondLastResortMs >= write.timeMs,
                        "an active entry was forgotten below the last resort");
                assertTrue(
                        evictedAsFullTopicMs.getOrDefault(write.log.topic(), Long.MIN_VALUE) >= write.timeMs,
                        "a small topic has lost an active entry");
                excuses.useForActiveEntry(write.timeMs);
            }
        }
    }

    void checkCountersAndLogMessages() {
        long forgotten = broker.forgotten() - forgottenBefore;
        long early = broker.jmx("ForgottenEarly");
        assertEquals(broker.refused() + observedRefusals, broker.jmx("HeapRefusals"), "HeapRefusals");
        assertEquals(broker.refused(), broker.jmx("RefusedForHeap"), "RefusedForHeap");
        assertEquals(forgotten, broker.jmx("Forgotten"), "Forgotten");
        assertTrue(early > 0 || forgottenActive == 0 || linesBefore > 0, "ForgottenEarly");
        assertTrue(early == 0 || excuses.hasAllowedLastResort(), "the last resort has no cause");
        assertEquals(broker.refused() > 0, count("Tollgate refuses new producers") > 0, "a log message about refusals");
        assertEquals(early > 0, count("Tollgate forgets active") > 0, "a log message about the last resort");
        assertEquals(forgotten > 0, count("Tollgate forgets") > 0, "a log message about forgetting");
        assertTrue(forgotten > early || count("Tollgate forgets idle") == 0, "a log message about idle producers");
        assertEquals(0, broker.jmx("Faults"), "Faults");
    }

    /**
     * When Kafka has let the floods' state expire, each step has ended, and the log has said so.
     */
    void checkThatAllEnds(List<Flooder> flooders) {
        broker.beforeWrite = (log, id) -> {};
        copied.clear();
        broker.machine.liveBytes = 0;
        long lifeMs = scenario.ms(scenario.transactionalIdWindows());
        broker.logs.forEach(log -> log.expirationMs = lifeMs);
        for (long leftMs = lifeMs + scenario.ms(scenario.transactionWindows() + 2);
                leftMs > 0;
                leftMs -= flooded.minIdleMs / 4) {
            broker.advance(flooded.minIdleMs / 4);
            broker.expire();
        }
        assertEquals(0, broker.jmx("HeapStep"), "HeapStep");
        for (String what : List.of("forgets idle producers", "refuses new producers", "forgets active producers")) {
            assertEquals(count("Tollgate " + what), count("Tollgate no longer " + what), what);
        }
        for (Flooder flooder : flooders) {
            assertTrue(flooder.sendOne(Sender.of(flooder.user(0), 0), false), flooder.flood + " is still refused");
        }
    }

    private long count(String beginning) {
        return flooded.lines.soFar().stream()
                .skip(linesBefore)
                .filter(line -> line.startsWith(beginning))
                .count();
    }
}
