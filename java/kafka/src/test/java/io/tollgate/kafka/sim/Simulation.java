package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;

/** A broker in simulated time, with the default settings. */
public abstract class Simulation {
    public static final int BUDGET = FakeMachine.BUDGET;
    public static final long BUDGET_BYTES = FakeMachine.HEAP_BYTES / 4;
    /** The number of unpacked entries that fill the budget. */
    public static final int UNPACKED = (int) (BUDGET_BYTES / Limits.ENTRY_BYTES);

    /** The entries that a broker without the agent is taken to hold, at 264 bytes each. */
    public static final int STOCK = (int) (FakeMachine.HEAP_BYTES / 264);

    public static final long SECOND = 1_000;
    public static final long MINUTE = 60 * SECOND;
    public static final long HOUR = 60 * MINUTE;
    public static final long DAY = 24 * HOUR;
    /** The time that counts as recent. */
    public static final long WINDOW = Jvm.WINDOW_MS;

    protected final FakeMachine machine = new FakeMachine();
    protected final SimulatedBroker broker = new SimulatedBroker(machine, settings(Map.of()));
    protected final HeapBudget budget = broker.budget;
    protected final BudgetProbe probe = broker.probe();
    protected final List<FakeLog> logs = broker.logs;

    /** The maximum of {@link #stateInEntries} after any second. */
    protected long peak;
    /** The maximum of the bytes that the budget counted after any second. */
    protected long peakBytes;

    private final Lines lines = new Lines();
    private final Set<Sender> resting = new HashSet<>();

    protected void change(Settings settings) {
        broker.change(settings);
    }

    public static Settings settings(Map<String, String> more) {
        Map<String, String> all = new HashMap<>(more);
        all.putIfAbsent("log.cleaner.enable", "false");
        // A request that waits for a token needs a real thread.
        all.put("producer.id.quota.max.delay.ms", "0");
        return assertDoesNotThrow(() -> Settings.read(all));
    }

    /** Of a running broker that lacks nothing. */
    public static Policy policy(Settings settings, long heapBytes, long workingBytes) {
        return Policy.of(
                settings,
                Conditions.of(settings, new Parts(), true, false),
                Phase.RUNNING,
                heapBytes,
                workingBytes,
                WINDOW);
    }

    /** Returns the generator for a seed, mixed so that neighbouring seeds do not begin alike. */
    public static Random randomOf(long seed) {
        return new Random(new SplittableRandom(seed).nextLong());
    }

    @AfterEach
    protected void close() {
        broker.close();
        lines.close();
    }

    /** An open log that this broker leads. */
    protected FakeLog log(String topic) {
        return broker.addPartition(topic, 1).get(0);
    }

    protected FakeLog newReplica(String topic) {
        FakeLog log = log(topic);
        log.replicas = 0;
        return log;
    }

    protected void copyOldProducer(FakeLog log) {
        copyOld(log, newProducerId());
    }

    protected void copyOld(FakeLog log, long id) {
        write(log, id, () -> log.append(id, machine.wallMs() - HOUR));
    }

    protected void fill(FakeLog log, long from, long count) {
        LongStream.range(from, from + count).forEach(id -> write(log, id));
    }

    protected void commit(FakeLog log, long producerId) {
        write(log, producerId, () -> log.commit(producerId, machine.wallMs()));
    }

    protected List<FakeLog> topic(String name, int partitions) {
        return Stream.generate(() -> log(name)).limit(partitions).toList();
    }

    /** A batch that the guard does not see: of a known producer, or from another leader. */
    protected void write(FakeLog log, long producerId) {
        broker.append(log, producerId);
    }

    protected void write(FakeLog log, long producerId, BooleanSupplier change) {
        broker.write(log, producerId, change);
    }

    protected long newProducerId() {
        return broker.newProducerId();
    }

    /**
     * A new producer writes to each of the partitions. A client that was refused rests for a
     * second, as it is told to.
     *
     * @return whether it passed
     */
    protected boolean produce(String user, int address, List<FakeLog> partitions) {
        Sender sender = Sender.of(user, address);
        boolean passes = !resting.contains(sender) && broker.produce(sender, newProducerId(), partitions);
        if (!passes) {
            resting.add(sender);
        }
        return passes;
    }

    /** The same in a transaction that it commits. */
    protected boolean transact(String user, List<FakeLog> partitions) {
        long producerId = newProducerId();
        boolean passes = broker.begin(Sender.of(user, 1), producerId, partitions);
        broker.commit(producerId, partitions);
        return passes;
    }

    protected boolean newTransactionalId(String user) {
        return broker.init(Sender.of(user, 1), newProducerId());
    }

    /** Calls the clients once a second, with the second's number. */
    protected void run(long durationMs, LongConsumer clients) {
        run(durationMs, SECOND, clients);
    }

    /** The same with fewer calls, for times of days. */
    protected void run(long durationMs, long stepMs, LongConsumer clients) {
        for (long step = 0; step < durationMs / stepMs; step++) {
            clients.accept(step);
            peak = Math.max(peak, stateInEntries());
            broker.advance(0);
            peakBytes = Math.max(peakBytes, probe.usage().all());
            machine.nowMs += stepMs;
            resting.clear();
        }
    }

    protected void idle(long durationMs) {
        run(durationMs, durationMs < DAY ? SECOND : MINUTE, step -> {});
    }

    /** Spreads {@code inWindow} calls evenly over each quarter of an hour. */
    public static void atRate(long second, double inWindow, Runnable call) {
        double perSecond = inWindow * SECOND / WINDOW;
        for (long n = (long) (second * perSecond); n < (long) ((second + 1) * perSecond); n++) {
            call.run();
        }
    }

    /** Returns the entries of all logs, plus the transactional IDs at their size in entries. */
    protected long stateInEntries() {
        long total = machine.transactionalIds;
        for (FakeLog log : logs) {
            total += log.entries();
        }
        return total;
    }

    /** Returns the log messages of the budget's steps, without those of guard and forecast. */
    protected List<String> lines(String beginning) {
        return lines.soFar().stream()
                .filter(line -> line.startsWith(beginning))
                .filter(line -> !line.startsWith("Tollgate expects") || !beginning.isEmpty())
                .filter(line -> !line.endsWith(" as a leak"))
                .filter(line -> !line.startsWith("Tollgate sees a flood") && !line.startsWith("Tollgate mode changed"))
                .toList();
    }
}
