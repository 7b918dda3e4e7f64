package io.tollgate.kafka.heap.sim;

import static io.tollgate.kafka.heap.sim.FloodedBroker.FOLLOWED;
import static io.tollgate.kafka.heap.sim.FloodedBroker.POOLS;
import static io.tollgate.kafka.heap.sim.FloodedBroker.RESERVE;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEPS_IN_WINDOW;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEP_2;
import static io.tollgate.kafka.heap.sim.FloodedBroker.STEP_3;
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
    /** Unpacked entries, and what arrives until the budget's thread or a writer acts. */
    private static final double BEYOND_STEP_3 = Bound.BUDGETS - STEP_3;

    private static final double SENSORS = 0.5;
    private static final double LEAST_SENSORS = 0.125;
    private static final double LEAST_PACKED = 0.125;
    /** Beside fixed state, step 1 begins so far below step 2. */
    private static final double BEFORE_STEP_2 = 1.0 / 16;
    /** A topic with no more than this loses nothing by timestamps while fuller ones have more. */
    private static final double SMALL_TOPIC = 1.0 / 16;
    /** A cut goes so far below its threshold. */
    private static final double CUT_BELOW = 1.0 / 16;
    /** The plan follows each kind of state in steps of a 64th. */
    private static final double STALE = 3.0 / 64;

    /** The log must have this entry until it is idle. */
    private record Write(FakeLog log, long producerId, long timeMs, long idleMs) {}

    private final FloodedBroker flooded;
    private final Scenario scenario;
    private final SimulatedBroker broker;
    private final FloodExcuses excuses;

    /** The records that each log has copied since the latest start. */
    private final Map<FakeLog, List<PackedEntry>> copied = new HashMap<>();

    private final Queue<Write> active = new ArrayDeque<>();

    /** When each topic last lost entries while it had more than an equal share of the room. */
    private final Map<String, Long> cutAsFullTopicMs = new HashMap<>();
    /** When entries last went while the state exceeded step 3. */
    private long cutBeyondStep3Ms = Long.MIN_VALUE;

    /** The latest step in which a refusal had a cause. */
    private long dangerStep = Long.MIN_VALUE;

    /** The most fixed state in each step so far, in bytes. */
    private final NavigableMap<Long, Long> fixedByStep = new TreeMap<>();

    private long forgottenBeforeStep;
    private long forgottenActive;
    private double peakBudgets;

    // Since the latest start:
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
        checkCountersAndLines();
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
        double most = Math.max(STEP_3, broker.fixedBytes() / flooded.budgetBytes + LEAST_PACKED) + BEYOND_STEP_3;
        assertTrue(state <= most, "a copy has brought the state to " + state + " budgets");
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
                    "a quiet topic pays for " + history + " entries of history");
        });
    }

    void noteDanger() {
        fixedByStep.merge(flooded.step, broker.fixedBytes(), Math::max);
        double refusalThreshold = flooded.isHeapFull() ? 1 : STEP_2;
        if (broker.stateBytesAfterTakeover() >= (refusalThreshold - STALE) * flooded.budgetBytes
                || flooded.sensors() >= LEAST_SENSORS) {
            dangerStep = flooded.step;
        }
    }

    /** Kafka may have ended some of the state since the budget's thread last counted it. */
    private void checkThatRefusalHasCause() {
        noteDanger();
        assertTrue(dangerStep >= flooded.step - flooded.stepsInTick(), "a refusal below step 2");
    }

    /** Nothing is forgotten while the packed entries fit into one budget. */
    void checkThatForgettingHasCause() {
        long inStep = broker.forgotten() - forgottenBeforeStep;
        forgottenBeforeStep += inStep;
        double packed = (flooded.entries() + inStep) * scenario.entryBytes() / flooded.budgetBytes;
        if (inStep > 0 && packed < 1 - STALE) {
            double fixed = Collections.max(fixedByStep
                            .tailMap(flooded.step - flooded.stepsInTick())
                            .values())
                    / flooded.budgetBytes;
            double room = Math.max(LEAST_PACKED, STEP_2 - BEFORE_STEP_2 - fixed);
            excuses.use(
                    FloodExcuse.TRANSACTIONS_TAKE_THE_ROOM,
                    packed >= room - STALE,
                    "entries were forgotten at " + packed + " budgets");
        }
    }

    void watchCuts(FakeLog log) {
        log.afterStep = freedBytes -> noteCut(log.topic(), freedBytes);
    }

    /** Whatever its excuse, the last resort may act only at its threshold, and on a full topic. */
    private void noteCut(String topic, long freedBytes) {
        Map<String, Long> byTopic = new HashMap<>(Map.of(topic, freedBytes));
        broker.logs.forEach(log -> byTopic.merge(log.topic(), log.packedBytes(), Long::sum));
        byTopic.values().removeIf(bytes -> bytes == 0);
        long packed = byTopic.values().stream().mapToLong(Long::longValue).sum();
        // Only a tick notices that the coordinator has ended some state.
        long fixed = fixedByStep.tailMap(flooded.step - flooded.stepsInTick()).values().stream()
                .reduce(broker.fixedBytes(), Math::max);
        long room = broker.probe().planner().policy().limits().lastResort() - fixed;
        if (packed > room) {
            cutBeyondStep3Ms = flooded.nowMs();
            if (byTopic.getOrDefault(FOLLOWED, 0L) > (RESERVE - POOLS) * flooded.budgetBytes) {
                excuses.allowLastResort(FloodExcuse.UNGUARDED_LEADER, flooded.nowMs());
            }
        }
        if (byTopic.get(topic) > (room - CUT_BELOW * flooded.budgetBytes) / byTopic.size()) {
            cutAsFullTopicMs.put(topic, flooded.nowMs());
        }
    }

    /** An alert goes by it, also after a pause in which the step was only announced. */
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
        double fixed = broker.fixedBytes() / flooded.budgetBytes;
        double sensors = flooded.sensors();
        peakBudgets = Math.max(peakBudgets, excuses.inheritedBytes() > STEP_2 * flooded.budgetBytes ? 0 : state);
        if (fixed > STEP_3 || state > Bound.BUDGETS) {
            boolean isInherited =
                    fixed <= excuses.reserveBegins() + RESERVE && state <= fixed + LEAST_PACKED + BEYOND_STEP_3;
            excuses.use(FloodExcuse.INHERITED_STATE_BEYOND_STEP_3, isInherited, "the state has " + state + " budgets");
        }
        if (sensors > SENSORS + RESERVE) {
            boolean areInherited = flooded.nowMs() <= excuses.lostControlMs() + 2 * FakeSensors.WINDOW_MS;
            excuses.use(FloodExcuse.INHERITED_SENSORS, areInherited, "the sensors have " + sensors + " budgets");
        }
        checkThatFailoverFits();
    }

    void checkThatTheTickHasCut() {
        double packed = broker.logs.stream().mapToLong(FakeLog::packedBytes).sum() / flooded.budgetBytes;
        double room = Math.max(LEAST_PACKED, STEP_3 - broker.fixedBytes() / flooded.budgetBytes);
        assertTrue(packed <= room, "a tick has left " + packed + " budgets packed, with room for " + room);
    }

    /** A lone broker loads what each coordinator has admitted from its part of the reserve. */
    private void checkThatFailoverFits() {
        double fixed = broker.fixedBytesAfterTakeover() / flooded.budgetBytes;
        if (fixed > excuses.reserveBegins() + RESERVE) {
            double reserves = RESERVE * scenario.onLoneBroker() / scenario.maxReplicas();
            excuses.use(
                    FloodExcuse.VERY_UNEVEN_RACKS,
                    fixed <= excuses.reserveBegins() + reserves,
                    "a failover would bring " + fixed + " budgets");
        } else if (fixed > STEP_3) {
            excuses.needed.add(FloodExcuse.INHERITED_STATE_BEYOND_STEP_3);
        }
    }

    /** A leader forgets no active producer where refusing would have been enough. */
    void checkOrderOfHarm(long nowMs) {
        long nextStepMs = scenario.windowMs() / STEPS_IN_WINDOW + BudgetProbe.BUSY_TICK_MS;
        while (!active.isEmpty() && active.peek().idleMs - nextStepMs <= nowMs) {
            Write write = active.remove();
            if (write.idleMs > flooded.nowMs() && !write.log.has(write.producerId)) {
                forgottenActive++;
                assertTrue(cutBeyondStep3Ms >= write.timeMs, "an active entry was forgotten below step 3");
                assertTrue(
                        cutAsFullTopicMs.getOrDefault(write.log.topic(), Long.MIN_VALUE) >= write.timeMs,
                        "a small topic has lost an active entry");
                excuses.useForActiveEntry(write.timeMs);
            }
        }
    }

    void checkCountersAndLines() {
        long forgotten = broker.forgotten() - forgottenBefore;
        long early = broker.jmx("ForgottenEarly");
        assertEquals(broker.refused() + observedRefusals, broker.jmx("HeapRefusals"), "HeapRefusals");
        assertEquals(broker.refused(), broker.jmx("RefusedForHeap"), "RefusedForHeap");
        assertEquals(forgotten, broker.jmx("Forgotten"), "Forgotten");
        assertTrue(early > 0 || forgottenActive == 0 || linesBefore > 0, "ForgottenEarly");
        assertTrue(early == 0 || excuses.hasAllowedLastResort(), "the last resort has no cause");
        assertEquals(broker.refused() > 0, count("Tollgate refuses new producers") > 0, "a line about refusals");
        assertEquals(early > 0, count("Tollgate forgets active") > 0, "a line about the last resort");
        assertEquals(forgotten > 0, count("Tollgate forgets") > 0, "a line about forgetting");
        assertTrue(forgotten > early || count("Tollgate forgets idle") == 0, "a line about idle producers");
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
