package io.tollgate.kafka.sim;

import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import io.tollgate.kafka.wiring.HeapBudget;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A JVM and a broker around {@link FakeLog}s. Its heap has a budget of {@value #BUDGET} packed
 * entries.
 */
public final class FakeMachine implements Jvm, HeapAdapter, Coordinator {
    public static final int BUDGET = 10_000;
    public static final long HEAP_BYTES = 4L * BUDGET * FakeLog.PACKED_BYTES;
    /** A restart makes a new machine, which must not repeat them. */
    private static final AtomicLong SECRETS = new AtomicLong();

    public volatile long nowMs;
    public volatile long wallAheadMs = 1_800_000_000_000L;
    /** The time that counts as recent. Set it before the broker starts. */
    public long windowMs = WINDOW_MS;
    /** After each collection, and there is one each second. */
    public long liveBytes;
    /** Null, or what the collector says however the heap changes. */
    public Reading staleReading;
    /** The heap that transactional IDs take, in packed entries. */
    public volatile long transactionalIds;
    /** The partitions of the coordinators' topic that this broker leads. */
    public int coordinated = 1;
    /** The assignment of that topic in the whole cluster. */
    public List<List<Integer>> coordinatorReplicas = List.of();
    /** What the partitions in open transactions take at the coordinator. */
    public long partitionBytes;

    /** What the broker's first disk has left. With 0, it is full. */
    public volatile LongSupplier freeBytes = () -> Long.MAX_VALUE;

    /** The disks that are file systems of their own, with their own free space. */
    final List<FakeDisk> otherDisks = new CopyOnWriteArrayList<>();

    public volatile int freeDescriptors = Integer.MAX_VALUE;
    /** What other threads do while the background thread is between two slices. */
    public Runnable duringPause = () -> {};

    public volatile boolean isStarting;
    public int measurements;
    /** How often the budget has asked for a partition's replica count. */
    public int replicaLookups;
    /** Whether this Kafka keeps its transactional IDs in an unknown way. */
    public boolean hasUnknownCoordinator;
    /** Whether the agent gets real threads, which wait by the real clock. */
    public boolean hasThreads;

    public final FakeSensors sensors = new FakeSensors();
    public final OldProducers oldProducers;

    private final long heapBytes;
    private final Parts parts = new Parts();
    private final LongSupplier secrets;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<FakeTicker> tickers = new ArrayList<>();

    public FakeMachine() {
        this(HEAP_BYTES, SECRETS::incrementAndGet);
    }

    public FakeMachine(long heapBytes, LongSupplier secrets) {
        this.heapBytes = heapBytes;
        this.secrets = secrets;
        this.oldProducers = new OldProducers(parts, heapBytes, this::nowMs, secrets);
    }

    public HeapBudget budget() {
        return new HeapBudget(this, parts, oldProducers, () -> true);
    }

    @Override
    public long freeBytes(Path directory) {
        int disk = (int) diskOf(directory);
        return (disk == 0 ? freeBytes : otherDisks.get(disk - 1).freeBytes).getAsLong();
    }

    @Override
    public long diskOf(Path directory) {
        for (int i = 0; i < otherDisks.size(); i++) {
            if (otherDisks.get(i).has(directory)) {
                return i + 1;
            }
        }
        return 0;
    }

    @Override
    public int freeDescriptors() {
        return freeDescriptors;
    }

    @Override
    public Executor background() {
        return tasks::add;
    }

    @Override
    public Ticker startTicker(String name, LongSupplier tick, Consumer<Throwable> faults) {
        if (hasThreads) {
            return Jvm.super.startTicker(name, tick, faults);
        }
        FakeTicker ticker = new FakeTicker(tick);
        tickers.add(ticker);
        return ticker;
    }

    /** The agent's threads get a processor. */
    public void tickIfDue() {
        tickers.forEach(ticker -> ticker.tickIfDue(nowMs));
    }

    @Override
    public void pause() {
        duringPause.run();
    }

    /** Does the work that waits for the file thread. */
    public void runFileTasks() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    @Override
    public long secret() {
        return secrets.getAsLong();
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public long workingBytes() {
        return 0;
    }

    @Override
    public long windowMs() {
        return windowMs;
    }

    @Override
    public Reading afterCollection() {
        long live = liveBytes + nowMs / 1_000 % 2;
        return staleReading != null ? staleReading : new Reading(live, live, heapBytes);
    }

    /** The heap is always so full that each collection clears soft references. */
    @Override
    public <T> Reference<T> softReference(T object) {
        return new WeakReference<>(object);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long wallMs() {
        return nowMs + wallAheadMs;
    }

    @Override
    public boolean isStarting() {
        return isStarting;
    }

    @Override
    public int leaderEpoch(ProducerState log) {
        return ((FakeLog) log).leaderEpoch;
    }

    @Override
    public int replicasIfLeader(ProducerState log) {
        replicaLookups++;
        return ((FakeLog) log).replicas;
    }

    @Override
    public boolean mayLead(ProducerState log) {
        return ((FakeLog) log).isFirstOrSecondReplica;
    }

    @Override
    public List<List<Integer>> coordinatorReplicas() {
        return coordinatorReplicas;
    }

    @Override
    public Coordinator coordinator() {
        return this;
    }

    @Override
    public Count count() throws NoSuchFieldException {
        if (hasUnknownCoordinator) {
            throw new NoSuchFieldException("transactionMetadataCache");
        }
        // In Kafka, each partition of a transaction belongs to an ID.
        return new Count(coordinated, Math.max(transactionalIds, Long.signum(partitionBytes)));
    }

    @Override
    public Bytes measure(boolean freesTables) {
        measurements++;
        return new Bytes(FakeLog.PACKED_BYTES * transactionalIds, partitionBytes, 0);
    }

    @Override
    public QuotaSensors sensors() {
        return sensors;
    }

    @Override
    public String unbounded() {
        return "25000 consumer groups and 7 connections";
    }
}
