package io.tollgate.kafka.keep;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.disk.DiskSpace;
import io.tollgate.kafka.keep.pack.IdleVerifications;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.Tuning;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.Coordinators;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.RecentGrowth;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.keep.state.Usage.TickReadings;
import java.nio.file.Path;
import java.util.List;

/**
 * Updates the {@link Usage} with the changes that Kafka does not report to the agent. Only the
 * background thread uses this class, once in each pass (<i>tick</i>).
 */
final class UsageCounter {
    /** The milliseconds between two readings of the replica counts, while the heap has room. */
    private static final long CALM_REPLICAS_MS = 60_000;

    /** The least milliseconds between two measurements of the disks. Each walks all logs. */
    private static final long DISKS_MS = 1_000;

    private final Jvm jvm;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Coordinators coordinators;
    private final DiskSpace space;
    private final KeepListener listener;

    private final HeapPressure pressure = new HeapPressure();
    private final RecentGrowth unpacks = new RecentGrowth();
    private Policy countedWith = Policy.OFF;
    private boolean isHeapFilling;
    private int maxReplicas = 1;
    private long replicasReadMs = Long.MIN_VALUE / 2;
    private long disksReadMs = Long.MIN_VALUE / 2;

    UsageCounter(HeapState heap, KeepListener listener, DiskSpace space) {
        this.jvm = heap.jvm();
        this.brokers = heap.brokers();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.coordinators = heap.coordinators();
        this.space = space;
        this.listener = listener;
    }

    /**
     * Measures the producer state of the logs in which it may have shrunk unnoticed.
     *
     * <p>Kafka reports when a log's state grows, but not when a transaction ends or a log is
     * emptied. So logs with transactions are measured in each tick. Above the heap budget, all logs
     * are.
     */
    void countLogs(Policy policy) {
        // A new policy may follow mode off, in which nothing was counted.
        boolean countsAll = !usage.isBelowBudget(policy.limits()) || policy != countedWith;
        countedWith = policy;
        for (TrackedLog log : logs.open()) {
            if (countsAll || log.size().transactionBytes() > 0) {
                log.count();
            }
        }
    }

    /** Records each log's end offset with its time, and measures the log's producer state. */
    void sampleLogs(Policy policy, long elapsedMs, long nowMs) {
        for (TrackedLog log : logs.open()) {
            log.times().observe(elapsedMs, brokers.leaderEpoch(log.state()), jvm.wallMs(), policy.windowMs());
            log.verifications().endRequestsBefore(nowMs - policy.verificationMs());
        }
    }

    /** Removes the idle verifications if the plan calls for that, and counts those that stay. */
    void removeIdleVerifications(Plan plan) {
        IdleVerifications.remove(plan, logs.open(), jvm.wallMs());
        usage.setIdleVerifications(IdleVerifications.count(plan.policy(), logs.open(), jvm.wallMs()));
    }

    /**
     * Measures the disks whose logs have packed entries or packed files. No other disk can bring a
     * refusal, however full it is. The metadata log often has such a disk.
     */
    void countDisks(long nowMs) {
        if (nowMs - disksReadMs < DISKS_MS) {
            return;
        }
        disksReadMs = nowMs;
        List<Long> withMovable =
                usage.directoriesWithMovable().stream().map(this::diskOf).toList();
        usage.setDisks(space.use().stream()
                .filter(disk -> disk.usedBytes() > 0 || withMovable.contains(diskOf(disk.directory())))
                .toList());
    }

    private long diskOf(String directory) {
        return jvm.diskOf(Path.of(directory));
    }

    /**
     * Updates the parts of the usage that do not come from the logs, such as the transaction
     * coordinator's memory and whether the heap is nearly full. Call {@link #countLogs} first.
     */
    void countOtherState(Plan latest, long nowMs) {
        double failoverFactor = coordinators.update(latest, nowMs);
        boolean isHeapNearlyFull = readCollector(latest.policy(), nowMs);
        readReplicasIfDue(latest, nowMs);
        long unpacked = usage.unpacks();
        usage.set(new TickReadings(
                unpacked - unpacks.within(Tuning.WORKING_SET_WINDOW_MS, unpacked, nowMs),
                maxReplicas,
                failoverFactor,
                isHeapNearlyFull));
        listener.counted(latest.policy(), nowMs);
    }

    /**
     * Reads the largest replica count of the partitions that this broker leads. The count says how
     * much state clients may add when memory is short.
     *
     * <p>A reading asks Kafka about each log, which is slow with thousands of them. So it happens
     * only once a minute while the heap has room: nothing is packed, the state would fit into the
     * budget even after a failover, and the heap is not filling. Otherwise it happens in each tick.
     * Call {@link #readCollector} first, which finds out whether the heap is filling.
     */
    private void readReplicasIfDue(Plan latest, long nowMs) {
        boolean hasRoom = usage.isBelowBudget(latest.policy().limits()) && !latest.isOverBudget() && !isHeapFilling;
        if (hasRoom && nowMs - replicasReadMs < CALM_REPLICAS_MS) {
            return;
        }
        replicasReadMs = nowMs;
        maxReplicas = 1;
        for (TrackedLog log : logs.open()) {
            maxReplicas = Math.max(maxReplicas, brokers.replicasIfLeader(log.state()));
        }
    }

    /**
     * Reads the heap's size after the latest garbage collection, and returns whether the heap stays
     * nearly full. If producer state is not the cause, it tells the listener.
     */
    private boolean readCollector(Policy policy, long nowMs) {
        Jvm.Reading reading = jvm.afterCollection();
        isHeapFilling = HeapPressure.isFilling(reading);
        boolean isNearlyFull = pressure.observe(reading, nowMs);
        if (isNearlyFull && usage.all() < reading.liveBytes() / 2) {
            listener.heapStaysFull(policy, reading);
        }
        return isNearlyFull;
    }

    /** Whether the heap was at least 70 % full at the latest tick. If so, ticks come more often. */
    boolean isHeapFilling() {
        return isHeapFilling;
    }

    /**
     * Returns the milliseconds until the transaction coordinator's state must be measured again, or
     * {@link Long#MAX_VALUE} if it has hardly changed.
     */
    long dueInMs(Plan plan) {
        return coordinators.dueInMs(plan, jvm.nowMs());
    }
}
