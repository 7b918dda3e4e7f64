package io.tollgate.kafka.heap.sim;

import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.heap.BudgetProbe;
import io.tollgate.kafka.heap.sim.FakeRequests.Sender;
import io.tollgate.kafka.heap.sim.Scenario.Change;
import io.tollgate.kafka.heap.sim.Scenario.Event;
import io.tollgate.kafka.heap.sim.Scenario.Flood;
import io.tollgate.kafka.heap.sim.Scenario.Habit;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Runs the {@link Scenario} of one seed, and checks the promises of docs/heap.md after each step.
 */
final class FloodRun implements AutoCloseable {
    private static final int STEPS_IN_WINDOW = 64;
    /** A reassigned topic has leaked for so long. */
    private static final int HISTORY_WINDOWS = 90;
    /** The ID of a producer that keeps writing. */
    private static final long STEADY = 7;
    /** The same for one that keeps committing transactions. */
    private static final long COMMITTER = 8;

    // In budgets, as heap.md has them:
    private static final double STEP_2 = 2;
    private static final double STEP_3 = 2.5;
    /** Unpacked entries, and what arrives until the budget's thread or a writer acts. */
    private static final double BEYOND_STEP_3 = Bound.BUDGETS - STEP_3;

    private static final double RESERVE = STEP_3 - STEP_2;
    /** The part of the reserve that clients get. */
    private static final double POOLS = RESERVE * 9 / 10;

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
    /** A client adds little with at most this much in a window, divided by the replicas. */
    private static final double LITTLE = 1.0 / 300;
    /** A new transactional ID and one transaction are charged with less than so many bytes. */
    private static final int JOB_BYTES = 2_000;

    /**
     * Leaks from up to this many addresses must not get another address refused. This bound is the
     * test's own, because its budgets are far smaller than those that heap.md has a number for.
     */
    private static final int FEW_ADDRESSES = 20;

    /** Its transactional ID, and its transaction in two windows that overlap. */
    static final int COMMITTER_BYTES = 1_700;

    /** Its leader lacks the agent, so nobody refuses its flood. */
    private static final String FOLLOWED = "followed";

    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";
    private static final String MODE = "producer.id.quota.mode";

    /** @param producers a hash of the producer IDs that the logs held after the floods */
    record Outcome(
            double peakBudgets,
            long refused,
            long forgotten,
            long forgottenActive,
            int producers,
            Set<FloodExcuse> excuses) {}

    /** The log must have this entry until it is idle. */
    private record Write(FakeLog log, long producerId, long timeMs, long idleMs) {}

    final Scenario scenario;

    private final Lines lines = new Lines();
    private final Random random;
    private final Map<String, String> settings;
    private final SimulatedBroker broker;
    private final List<Flooder> flooders = new ArrayList<>();
    private final List<FakeLog> quiet;
    /** The records that each log has copied since the latest start. */
    private final Map<FakeLog, List<PackedEntry>> copied = new HashMap<>();

    private final Queue<Write> active = new ArrayDeque<>();
    private final Set<FloodExcuse> excuses = EnumSet.noneOf(FloodExcuse.class);
    /** Entries that were written before one of these times may go at step 3. */
    private final Map<FloodExcuse, Long> lastResortUntilMs = new EnumMap<>(FloodExcuse.class);

    /** When each topic last lost entries while it had more than an equal share of the room. */
    private final Map<String, Long> cutAsFullTopicMs = new HashMap<>();
    /** When entries last went while the state exceeded step 3. */
    private long cutBeyondStep3Ms = Long.MIN_VALUE;

    private long step;
    private long minIdleMs;
    private double budgetBytes;
    /** Mode enforce comes back at this step; -1 while it holds. */
    private long pausedUntil = -1;

    private long lostControlMs = Long.MIN_VALUE;
    /** The most that could be neither packed nor forgotten at such a time. */
    private long inheritedBytes;

    /** The latest step in which a refusal had a cause. */
    private long dangerStep = Long.MIN_VALUE;

    /** The most fixed state in each step so far, in bytes. */
    private final NavigableMap<Long, Long> fixedByStep = new TreeMap<>();

    /** The end offset of each log at the beginning of each step, by time. */
    private final NavigableMap<Long, Map<FakeLog, Long>> endOffsets = new TreeMap<>();

    private long forgottenBeforeStep;
    private long forgottenActive;
    private double peakBudgets;

    // Since the latest start:
    private int linesBefore;
    private long forgottenBefore;
    private long observedRefusals;

    FloodRun(long seed) {
        random = Simulation.randomOf(seed);
        scenario = Scenario.draw(random);
        settings = new HashMap<>(scenario.settings());
        minIdleMs = scenario.windowMs();
        budgetBytes = scenario.budgetBytes();
        broker = new SimulatedBroker(
                new FakeMachine(scenario.heapBytes(), random::nextLong), Simulation.settings(settings));
        if (scenario.has(Change.RESTART)) {
            broker.useDisk();
        }
        broker.lag = scenario.lag();
        broker.fetchedDuringCut = scenario.fetchedDuringCut();
        broker.beforeWrite = (log, id) -> active.add(new Write(log, id, nowMs(), nowMs() + minIdleMs));
        broker.afterRefusal = this::checkThatRefusalHasCause;
        quiet = broker.addPartition("quiet", 1);
        quiet.get(0).afterRemoval = id -> checkThatHistoryWentFirst();
        broker.addPartition(Coordinator.TOPIC, scenario.coordinators());
        if (scenario.onLoneBroker() > 0) {
            broker.addLoneBroker(scenario.onLoneBroker());
        }
        addFloods();
        broker.logs.forEach(this::watchCuts);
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
                broker.machine.sensors.bytesEach = (int) (budgetBytes / 1_000);
            }
            flooders.add(new Flooder(flood, scenario, broker, random, partitions));
        }
        broker.logs.forEach(log -> log.weight = scenario.weight());
    }

    private long nowMs() {
        return broker.machine.nowMs;
    }

    Outcome run() {
        broker.advance(0);
        assertTrue(broker.init(Sender.of("committer", 1), COMMITTER));
        for (; step < Scenario.WINDOWS * STEPS_IN_WINDOW || pausedUntil >= 0; step++) {
            endOffsets.put(nowMs(), broker.logs.stream().collect(toMap(log -> log, FakeLog::endOffset)));
            if (step == pausedUntil) {
                endPause();
            }
            for (Event event : scenario.events()) {
                if ((long) (event.at() * STEPS_IN_WINDOW) == step) {
                    happen(event);
                }
            }
            if (pausedUntil >= 0) {
                stepInPause();
            } else {
                sendRequests();
                checkBounds();
                checkThatTheStepWasTaken();
                allowLastResortInInheritedReserve();
                broker.advance(scenario.windowMs() / STEPS_IN_WINDOW);
                checkThatTheTickHasCut();
            }
            checkThatForgettingHasCause();
            checkOrderOfHarm(nowMs());
        }
        checkOrderOfHarm(Long.MAX_VALUE);
        letEntriesBecomeIdle();
        checkCountersAndLines();
        Outcome outcome = new Outcome(
                peakBudgets,
                broker.refused(),
                forgotten(),
                forgottenActive,
                broker.logs.stream().map(FakeLog::fingerprint).toList().hashCode(),
                excuses);
        checkThatAllEnds();
        return outcome;
    }

    /** Most floods keep over a budget active. Only their end shows where forgetting stops. */
    private void letEntriesBecomeIdle() {
        for (long endMs = nowMs() + minIdleMs; nowMs() < endMs; step++) {
            noteDanger();
            broker.advance(minIdleMs / 16);
            checkThatForgettingHasCause();
        }
    }

    private void sendRequests() {
        for (Flooder flooder : flooders) {
            flooder.send((double) step / STEPS_IN_WINDOW, (double) (step + 1) / STEPS_IN_WINDOW);
        }
        bystanders();
        noteDanger();
    }

    private void noteDanger() {
        fixedByStep.merge(step, broker.fixedBytes(), Math::max);
        double refusalThreshold = isHeapFull() ? 1 : STEP_2;
        if (broker.stateBytesAfterTakeover() >= (refusalThreshold - STALE) * budgetBytes
                || sensors() >= LEAST_SENSORS) {
            dangerStep = step;
        }
    }

    private boolean isHeapFull() {
        return broker.machine.liveBytes > 0;
    }

    /** A full heap leaves as much headroom as half the budget would. */
    private double budgetOfPools() {
        return isHeapFull() ? budgetBytes / 2 : budgetBytes;
    }

    /** Kafka may have ended some of the state since the budget's thread last counted it. */
    private void checkThatRefusalHasCause() {
        noteDanger();
        assertTrue(dangerStep >= step - stepsInTick(), "a refusal below step 2");
    }

    /** Nothing is forgotten while the packed entries fit into one budget. */
    private void checkThatForgettingHasCause() {
        long inStep = forgotten() - forgottenBeforeStep;
        forgottenBeforeStep += inStep;
        double packed = (entries() + inStep) * scenario.entryBytes() / budgetBytes;
        if (inStep > 0 && packed < 1 - STALE) {
            double fixed =
                    Collections.max(fixedByStep.tailMap(step - stepsInTick()).values()) / budgetBytes;
            double room = Math.max(LEAST_PACKED, STEP_2 - BEFORE_STEP_2 - fixed);
            excuse(
                    FloodExcuse.TRANSACTIONS_TAKE_THE_ROOM,
                    packed >= room - STALE,
                    "entries were forgotten at " + packed + " budgets");
        }
    }

    /** A plain promise is broken. That is a failure unless the excuse applies. */
    private void excuse(FloodExcuse excuse, boolean applies, String failure) {
        assertTrue(applies, failure);
        excuses.add(excuse);
    }

    private long stepsInTick() {
        return 1 + BudgetProbe.CALM_TICK_MS * STEPS_IN_WINDOW / scenario.windowMs();
    }

    private double sensors() {
        return (double) broker.machine.sensors.count() * broker.machine.sensors.bytesEach / budgetBytes;
    }

    /** The other modes neither refuse nor forget. */
    private void stepInPause() {
        long refused = broker.refused();
        long forgotten = forgotten();
        long counted = broker.jmx("HeapRefusals");
        sendRequests();
        broker.advance(scenario.windowMs() / STEPS_IN_WINDOW);
        assertEquals(refused, broker.refused(), "refusals in a pause");
        assertEquals(forgotten, forgotten(), "forgotten in a pause");
        observedRefusals += broker.jmx("HeapRefusals") - counted;
    }

    private void endPause() {
        pausedUntil = -1;
        change(MODE, "enforce");
        loseControl();
    }

    private void happen(Event event) {
        switch (event.change()) {
            case LEADER_MOVE -> broker.moveLeaders();
            case TAKEOVER -> {
                broker.takeOver();
                noteDanger();
                allowLastResortInDanger();
                broker.advance(BudgetProbe.BUSY_TICK_MS);
            }
            case RESTART -> {
                if (random.nextBoolean()) {
                    crash();
                } else {
                    restart(broker::restart);
                    loseControl();
                }
            }
            case REASSIGNMENT -> reassign();
            case REPLACEMENT -> replace();
            case FULL_HEAP -> broker.machine.liveBytes = scenario.heapBytes() * 9 / 10;
            case SMALLER_SHARE -> {
                double part = random.nextDouble(0.6, 1);
                budgetBytes *= part;
                change(SHARE, scenario.share() * part);
                loseControl();
            }
            case LONGER_IDLE_TIME -> {
                minIdleMs = scenario.ms(random.nextDouble(1, 1.5));
                change(MIN_IDLE, minIdleMs);
                allowLastResortInDanger();
            }
            case PAUSE -> {
                pausedUntil = step + 1 + random.nextInt(STEPS_IN_WINDOW / 4);
                change(MODE, List.of("pack", "observe", "off").get(random.nextInt(3)));
            }
        }
    }

    /** Entries that the replay brings back excuse nothing, unless they are still active. */
    private void crash() {
        loseControl();
        checkThatForgettingHasCause();
        allowLastResortInDanger(forgottenButActive());
        restart(broker::crash);
    }

    /** They went at the last resort, or by a guess, or before the idle time was raised. */
    private long forgottenButActive() {
        Map.Entry<Long, Map<FakeLog, Long>> idle = endOffsets.floorEntry(nowMs() - minIdleMs);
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
        checkCountersAndLines();
        linesBefore = lines.soFar().size();
        forgottenBefore = forgotten();
        observedRefusals = 0;
        copied.clear();
        stopAndStart.run();
    }

    /** The leak was slow, so it brings hardly any active entries. */
    private void reassign() {
        int partitions = 1 + random.nextInt(3);
        int producers = (int) (random.nextDouble(0.5, 4) * scenario.budgetEntries() / partitions);
        for (int partition = 0; partition < partitions; partition++) {
            FakeLog log = broker.addPartition("moved", 1).get(0);
            watchCuts(log);
            log.replicas = 0;
            log.records = new ArrayList<>();
            catchUp(log, broker.history(producers, scenario.ms(HISTORY_WINDOWS), scenario.weight()));
        }
    }

    /** What the old broker held counts as inherited. The history beyond that excuses nothing. */
    private void replace() {
        loseControl();
        checkThatForgettingHasCause();
        Map<FakeLog, List<PackedEntry>> records = new HashMap<>();
        broker.logs.forEach(log -> records.put(log, log.erase()));
        endOffsets.clear();
        restart(broker::restart);
        broker.logs.forEach(log -> catchUp(log, records.get(log)));
    }

    private void catchUp(FakeLog log, List<PackedEntry> records) {
        copied.put(log, records);
        broker.afterArrivals = this::checkThatTheCopyIsBounded;
        broker.catchUp(log, records);
        broker.afterArrivals = () -> {};
    }

    /** The end of the step would be too late: the next tick hides the peak. */
    private void checkThatTheCopyIsBounded() {
        double state = broker.stateBytes() / budgetBytes;
        double most = Math.max(STEP_3, broker.fixedBytes() / budgetBytes + LEAST_PACKED) + BEYOND_STEP_3;
        assertTrue(state <= most, "a copy has brought the state to " + state + " budgets");
    }

    /** The quiet topic has lost an entry, so only small topics may have history left. */
    private void checkThatHistoryWentFirst() {
        long idleBeforeMs = broker.machine.wallMs() - minIdleMs;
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
                    history <= quiet.get(0).added || ofTopic <= SMALL_TOPIC * budgetBytes,
                    "a quiet topic pays for " + history + " entries of history");
        });
    }

    private void change(String key, Object value) {
        settings.put(key, value.toString());
        broker.change(Simulation.settings(settings));
    }

    /** The broker finds state that it has not admitted, or no longer knows for whom. */
    private void loseControl() {
        lostControlMs = nowMs();
        inheritedBytes = Math.max(inheritedBytes, broker.fixedBytesAfterTakeover());
        allowLastResortInDanger();
        broker.advance(0);
    }

    /** Only if the state is beyond step 2 now, and only until today's entries are idle. */
    private void allowLastResortInDanger() {
        allowLastResortInDanger(0);
    }

    private void allowLastResortInDanger(long furtherEntries) {
        if ((entries() + furtherEntries) * scenario.entryBytes() + broker.fixedBytes() > STEP_2 * budgetBytes) {
            allowLastResort(FloodExcuse.BEYOND_STEP_2_AFTER_A_CHANGE, nowMs() + minIdleMs * 5 / 4);
        }
    }

    /** Fixed state that this broker has not admitted stays in the reserve until Kafka ends it. */
    private void allowLastResortInInheritedReserve() {
        if (Math.min(inheritedBytes, broker.fixedBytes()) > (STEP_3 - POOLS) * budgetBytes) {
            allowLastResort(FloodExcuse.INHERITED_STATE_IN_RESERVE, nowMs());
        }
    }

    private void watchCuts(FakeLog log) {
        log.afterStep = freedBytes -> noteCut(log.topic(), freedBytes);
    }

    /** Whatever its excuse, the last resort may act only at its threshold, and on a full topic. */
    private void noteCut(String topic, long freedBytes) {
        Map<String, Long> byTopic = new HashMap<>(Map.of(topic, freedBytes));
        broker.logs.forEach(log -> byTopic.merge(log.topic(), log.packedBytes(), Long::sum));
        byTopic.values().removeIf(bytes -> bytes == 0);
        long packed = byTopic.values().stream().mapToLong(Long::longValue).sum();
        // Only a tick notices that the coordinator has ended some state.
        long fixed = fixedByStep.tailMap(step - stepsInTick()).values().stream().reduce(broker.fixedBytes(), Math::max);
        long room = broker.probe().planner().policy().limits().lastResort() - fixed;
        if (packed > room) {
            cutBeyondStep3Ms = nowMs();
            if (byTopic.getOrDefault(FOLLOWED, 0L) > (RESERVE - POOLS) * budgetBytes) {
                allowLastResort(FloodExcuse.UNGUARDED_LEADER, nowMs());
            }
        }
        if (byTopic.get(topic) > (room - CUT_BELOW * budgetBytes) / byTopic.size()) {
            cutAsFullTopicMs.put(topic, nowMs());
        }
    }

    private void allowLastResort(FloodExcuse excuse, long untilMs) {
        lastResortUntilMs.merge(excuse, untilMs, Math::max);
    }

    /** A client that adds little is never refused, unless it shares a flood's user and address. */
    private void bystanders() {
        if (step % (STEPS_IN_WINDOW / 4) == 0) {
            assertTrue(step == 0 || quiet.get(0).has(STEADY), "a quiet topic has lost a producer that keeps writing");
            assertTrue(broker.produce(Sender.of("steady", 1), STEADY, quiet), "a known producer is refused");
        }
        if (step % (STEPS_IN_WINDOW / 16) == 0) {
            commitAgain();
        }
        // Each of the others comes once. One entry is always little.
        double little = LITTLE * budgetOfPools() / scenario.maxReplicas();
        if (step % (STEPS_IN_WINDOW / 2) == 1) {
            Sender neighbour = Sender.of("neighbour-" + step, 1);
            assertTrue(broker.produce(neighbour, broker.newProducerId(), quiet), "another user is refused");
            Sender otherHost = Sender.of(flooders.get(0).user(0), 100 + (int) step);
            if (!broker.produce(otherHost, broker.newProducerId(), quiet)) {
                excuse(FloodExcuse.MANY_ADDRESSES, hasLeakWithChangingAddresses(), "another address is refused");
            }
        }
        if (step % STEPS_IN_WINDOW == scenario.budgetEntries() % STEPS_IN_WINDOW && JOB_BYTES <= little) {
            Sender job = Sender.of("job-" + step, 1);
            long producerId = broker.newProducerId();
            assertTrue(broker.init(job, producerId), "another user's transactional ID is refused");
            assertTrue(broker.begin(job, producerId, quiet), "another user's transaction is refused");
            broker.commit(producerId, quiet);
        }
    }

    /**
     * heap.md says that such a leak can get another application of the same user refused.
     * RedeploymentsTest checks how many addresses that takes in a heap of a real size.
     */
    private boolean hasLeakWithChangingAddresses() {
        return flooders.stream().anyMatch(Flooder::wasRedeployed)
                && flooders.stream().mapToInt(Flooder::addresses).sum() > FEW_ADDRESSES;
    }

    /** However often it commits, it holds one transaction. In a toy budget, even that is much. */
    private void commitAgain() {
        boolean passes = broker.begin(Sender.of("committer", 1), COMMITTER, quiet);
        broker.commit(COMMITTER, quiet);
        if (!passes) {
            boolean isLarge = !scenario.isLittle(COMMITTER_BYTES, budgetOfPools());
            excuse(FloodExcuse.JOB_IS_LARGE_FOR_THE_BUDGET, isLarge, "a job that keeps committing is refused");
        }
    }

    /** An alert goes by it, also after a pause in which the step was only announced. */
    private void checkThatTheStepWasTaken() {
        long shown = broker.probe().steps().highest();
        List<Long> done = List.of(
                1L,
                forgotten() - forgottenBefore,
                broker.refused(),
                broker.probe().forgetter().early());
        assertTrue(done.get((int) shown) > 0, "HeapStep is " + shown + ", which has not happened");
    }

    private void checkBounds() {
        double state = broker.stateBytes() / budgetBytes;
        double fixed = broker.fixedBytes() / budgetBytes;
        double sensors = sensors();
        peakBudgets = Math.max(peakBudgets, inheritedBytes > STEP_2 * budgetBytes ? 0 : state);
        if (fixed > STEP_3 || state > Bound.BUDGETS) {
            boolean isInherited = fixed <= reserveBegins() + RESERVE && state <= fixed + LEAST_PACKED + BEYOND_STEP_3;
            excuse(FloodExcuse.INHERITED_STATE_BEYOND_STEP_3, isInherited, "the state has " + state + " budgets");
        }
        if (sensors > SENSORS + RESERVE) {
            boolean areInherited = nowMs() <= lostControlMs + 2 * FakeSensors.WINDOW_MS;
            excuse(FloodExcuse.INHERITED_SENSORS, areInherited, "the sensors have " + sensors + " budgets");
        }
        checkThatFailoverFits();
    }

    private void checkThatTheTickHasCut() {
        double packed = broker.logs.stream().mapToLong(FakeLog::packedBytes).sum() / budgetBytes;
        double room = Math.max(LEAST_PACKED, STEP_3 - broker.fixedBytes() / budgetBytes);
        assertTrue(packed <= room, "a tick has left " + packed + " budgets packed, with room for " + room);
    }

    /** A lone broker loads what each coordinator has admitted from its part of the reserve. */
    private void checkThatFailoverFits() {
        double fixed = broker.fixedBytesAfterTakeover() / budgetBytes;
        if (fixed > reserveBegins() + RESERVE) {
            double reserves = RESERVE * scenario.onLoneBroker() / scenario.maxReplicas();
            excuse(
                    FloodExcuse.VERY_UNEVEN_RACKS,
                    fixed <= reserveBegins() + reserves,
                    "a failover would bring " + fixed + " budgets");
        } else if (fixed > STEP_3) {
            excuses.add(FloodExcuse.INHERITED_STATE_BEYOND_STEP_3);
        }
    }

    /** In budgets. What this broker admits comes on top of what it has inherited. */
    private double reserveBegins() {
        return Math.max(STEP_2, inheritedBytes / budgetBytes);
    }

    /** A leader forgets no active producer where refusing would have been enough. */
    private void checkOrderOfHarm(long nowMs) {
        long nextStepMs = scenario.windowMs() / STEPS_IN_WINDOW + BudgetProbe.BUSY_TICK_MS;
        while (!active.isEmpty() && active.peek().idleMs - nextStepMs <= nowMs) {
            Write write = active.remove();
            if (write.idleMs > nowMs() && !write.log.has(write.producerId)) {
                forgottenActive++;
                assertTrue(cutBeyondStep3Ms >= write.timeMs, "an active entry was forgotten below step 3");
                assertTrue(
                        cutAsFullTopicMs.getOrDefault(write.log.topic(), Long.MIN_VALUE) >= write.timeMs,
                        "a small topic has lost an active entry");
                excuses.add(lastResortUntilMs.keySet().stream()
                        .filter(excuse -> write.timeMs <= lastResortUntilMs.get(excuse))
                        .findFirst()
                        .orElseThrow(() -> new AssertionError("an active entry was forgotten")));
            }
        }
    }

    private long entries() {
        return broker.logs.stream().mapToLong(FakeLog::entries).sum();
    }

    private long forgotten() {
        return broker.forgotten();
    }

    private void checkCountersAndLines() {
        long forgotten = forgotten() - forgottenBefore;
        long early = broker.jmx("ForgottenEarly");
        assertEquals(broker.refused() + observedRefusals, broker.jmx("HeapRefusals"), "HeapRefusals");
        assertEquals(broker.refused(), broker.jmx("RefusedForHeap"), "RefusedForHeap");
        assertEquals(forgotten, broker.jmx("Forgotten"), "Forgotten");
        assertTrue(early > 0 || forgottenActive == 0 || linesBefore > 0, "ForgottenEarly");
        assertTrue(early == 0 || !lastResortUntilMs.isEmpty(), "the last resort has no cause");
        assertEquals(broker.refused() > 0, count("Tollgate refuses new producers") > 0, "a line about refusals");
        assertEquals(early > 0, count("Tollgate forgets active") > 0, "a line about the last resort");
        assertEquals(forgotten > 0, count("Tollgate forgets") > 0, "a line about forgetting");
        assertTrue(forgotten > early || count("Tollgate forgets idle") == 0, "a line about idle producers");
        assertEquals(0, broker.jmx("Faults"), "Faults");
    }

    /**
     * When Kafka has let the floods' state expire, each step has ended, and the log has said so.
     */
    private void checkThatAllEnds() {
        broker.beforeWrite = (log, id) -> {};
        copied.clear();
        broker.machine.liveBytes = 0;
        long lifeMs = scenario.ms(scenario.transactionalIdWindows());
        broker.logs.forEach(log -> log.expirationMs = lifeMs);
        for (long leftMs = lifeMs + scenario.ms(scenario.transactionWindows() + 2);
                leftMs > 0;
                leftMs -= minIdleMs / 4) {
            broker.advance(minIdleMs / 4);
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
        return lines.soFar().stream()
                .skip(linesBefore)
                .filter(line -> line.startsWith(beginning))
                .count();
    }

    /** For the message of a failure. */
    String moment() {
        return "in window %.2f, with %.2f budgets packed and %.2f that cannot go"
                .formatted(
                        (double) nowMs() / scenario.windowMs(),
                        broker.probe().usage().packed() / budgetBytes,
                        broker.fixedBytes() / budgetBytes);
    }

    @Override
    public void close() {
        broker.close();
        lines.close();
    }
}
