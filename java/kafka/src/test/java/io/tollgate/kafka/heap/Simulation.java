package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.FakeRequests.Sender;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.log.Lines;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/**
 * A broker in simulated time, with the default settings. It keeps its own record of when each entry
 * was used, so that tests can check what the budget believes.
 */
abstract class Simulation {
    static final int BUDGET = FakeMachine.BUDGET;
    static final long BUDGET_BYTES = FakeMachine.HEAP_BYTES / 4;
    /** So many unpacked entries fill the budget. */
    static final int UNPACKED = (int) (BUDGET_BYTES / Limits.ENTRY_BYTES);

    static final long SECOND = 1_000;
    static final long MINUTE = 60 * SECOND;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;
    static final long MIN_IDLE = 15 * MINUTE;

    final FakeMachine machine = new FakeMachine();
    final SimulatedBroker broker = new SimulatedBroker(machine, settings(Map.of()));
    final HeapBudget budget = broker.budget;
    final List<FakeLog> logs = broker.logs;

    /** Of all entries that were forgotten. */
    long shortestIdleMs = Long.MAX_VALUE;
    /** The most entries and transactional IDs that there were after any second. */
    long peak;
    /** The most that the budget counted after any second. */
    long peakBytes;

    private final Lines lines = new Lines();
    private final Map<FakeLog, Map<Long, Long>> usedMs = new HashMap<>();
    private final Set<Sender> resting = new HashSet<>();

    Simulation() {
        broker.beforeWrite = (log, producerId) -> usedMs.get(log).put(producerId, machine.nowMs);
    }

    void change(Settings settings) {
        broker.change(settings);
    }

    static Settings settings(Map<String, String> more) {
        Map<String, String> all = new HashMap<>(more);
        all.putIfAbsent("log.cleaner.enable", "false");
        // A request that waits for a token needs a real thread.
        all.put("producer.id.quota.max.delay.ms", "0");
        return assertDoesNotThrow(() -> Settings.read(all));
    }

    /** Of a running broker that lacks nothing. */
    static Policy policy(Settings settings, long heapBytes, long workingBytes) {
        return Policy.of(
                settings, Conditions.of(settings, new Parts(), true, false), Phase.RUNNING, heapBytes, workingBytes);
    }

    @AfterEach
    void close() {
        broker.close();
        lines.close();
    }

    /** An open log that this broker leads. */
    FakeLog log(String topic) {
        FakeLog log = broker.addPartition(topic, 1).get(0);
        Map<Long, Long> used = new HashMap<>();
        usedMs.put(log, used);
        log.afterRemoval = id -> shortestIdleMs = Math.min(shortestIdleMs, machine.nowMs - used.remove(id));
        return log;
    }

    FakeLog newReplica(String topic) {
        FakeLog log = log(topic);
        log.replicas = 0;
        log.isCatchingUp = true;
        return log;
    }

    void copyOldProducer(FakeLog log) {
        copyOld(log, newProducerId());
    }

    void copyOld(FakeLog log, long id) {
        write(log, id, () -> log.append(id, machine.wallMs() - HOUR));
    }

    void fill(FakeLog log, long from, long count) {
        LongStream.range(from, from + count).forEach(id -> write(log, id));
    }

    void commit(FakeLog log, long producerId) {
        write(log, producerId, () -> log.commit(producerId, machine.wallMs()));
    }

    List<FakeLog> topic(String name, int partitions) {
        return Stream.generate(() -> log(name)).limit(partitions).toList();
    }

    /** A batch that the guard does not see: of a known producer, or from another leader. */
    void write(FakeLog log, long producerId) {
        broker.append(log, producerId);
    }

    void write(FakeLog log, long producerId, BooleanSupplier change) {
        broker.write(log, producerId, change);
    }

    long newProducerId() {
        return broker.newProducerId();
    }

    /**
     * A new producer writes to each of the partitions. A client that was refused rests for a
     * second, as it is told to.
     *
     * @return whether it passed
     */
    boolean produce(String user, int address, List<FakeLog> partitions) {
        Sender sender = Sender.of(user, address);
        boolean passes = !resting.contains(sender) && broker.produce(sender, newProducerId(), partitions);
        if (!passes) {
            resting.add(sender);
        }
        return passes;
    }

    /** The same in a transaction that it commits. */
    boolean transact(String user, List<FakeLog> partitions) {
        long producerId = newProducerId();
        boolean passes = broker.begin(Sender.of(user, 1), producerId, partitions);
        broker.commit(producerId, partitions);
        return passes;
    }

    boolean newTransactionalId(String user) {
        return broker.init(Sender.of(user, 1), newProducerId());
    }

    /** Calls the clients once a second, with the second's number. */
    void run(long durationMs, LongConsumer clients) {
        run(durationMs, SECOND, clients);
    }

    /** The same with fewer calls, for times of days. */
    void run(long durationMs, long stepMs, LongConsumer clients) {
        for (long step = 0; step < durationMs / stepMs; step++) {
            clients.accept(step);
            peak = Math.max(peak, held());
            broker.advance(0);
            peakBytes = Math.max(peakBytes, budget.usage.all());
            machine.nowMs += stepMs;
            resting.clear();
        }
    }

    void idle(long durationMs) {
        run(durationMs, durationMs < DAY ? SECOND : MINUTE, step -> {});
    }

    /** Spreads so many calls evenly over each quarter of an hour. */
    static void atRate(long second, double inMinIdle, Runnable call) {
        double perSecond = inMinIdle * SECOND / MIN_IDLE;
        for (long n = (long) (second * perSecond); n < (long) ((second + 1) * perSecond); n++) {
            call.run();
        }
    }

    long held() {
        long held = machine.transactionalIds;
        for (FakeLog log : logs) {
            held += log.entries();
        }
        return held;
    }

    /** Those of the budget's steps. The guard writes some of its own, and so does the forecast. */
    List<String> lines(String beginning) {
        return lines.soFar().stream()
                .filter(line -> line.startsWith(beginning))
                .filter(line -> !line.startsWith("Tollgate expects") || !beginning.isEmpty())
                .filter(line -> !line.startsWith("Tollgate sees a flood") && !line.startsWith("Tollgate mode changed"))
                .toList();
    }
}
