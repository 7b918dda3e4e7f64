package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.MaxMinFairShare;
import io.tollgate.kafka.heap.state.Size;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.jvm.GuardedBy;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Limits the entries in Kafka's producer snapshots, so that a broker without the agent can load the
 * latest snapshots of all logs together.
 *
 * <p>Each log gets a <i>grant</i>: the number of entries that its next snapshot may have. A log
 * with more entries writes a <i>split</i> snapshot, whose other entries are in a file of the agent.
 * Logs write their snapshots at different times, so this class keeps an <i>account</i> of each
 * log's latest one. All accounts together must stay within a <i>capacity</i>, which follows from
 * the heap's size.
 *
 * <p>After a crash, the accounts are empty until their logs have loaded. So the first logs may get
 * too much, and the total may exceed the capacity by about half.
 *
 * <p>Bounded: one account for each log. The limits stay when the budget is switched off, because
 * Kafka writes its last snapshots after that.
 */
public final class SnapshotShares {
    /**
     * The factor by which a log's grant must have grown before a shutdown writes its split snapshot
     * again, with more entries in Kafka's file.
     */
    static final int ENLARGE_FACTOR = 2;

    /**
     * The limit on a grant for a split snapshot: {@code unused capacity / 4}. The rest is left for
     * other logs.
     */
    private static final int FREE_DIVISOR = 4;
    /**
     * The limit on a grant during startup: {@code unused heap budget / 64}, in entries, but at
     * least the log's previous grant. That is little, because nobody knows yet how many logs will
     * follow.
     */
    private static final int FREE_DIVISOR_AT_LOAD = 64;

    /** The maximum number of packed entries that DescribeProducers lists for one partition. */
    private static final int MAX_LISTED = 10_000;
    /**
     * A second limit on the packed entries that DescribeProducers lists for a partition: a quarter
     * of the maximum grant. It keeps a response for many partitions small enough for the heap.
     */
    private static final int LISTED_DIVISOR = 4;

    /**
     * The key of an account. It includes the disk, because a partition that moves to another disk
     * has a log on each.
     */
    private record Partition(String topic, int number, String disk) {
        static Partition of(ProducerState state) {
            return new Partition(state.topic(), state.partition(), state.disk());
        }
    }

    /**
     * The offset of a log's latest snapshot, and the number of entries that Kafka would load from
     * it.
     */
    private record Latest(long offset, long entries) {
        static final Latest NONE = new Latest(-1, 0);
    }

    @GuardedBy("this")
    private final Map<Partition, Latest> accounts = new HashMap<>();

    @GuardedBy("this")
    private long totalEntries;
    /** The maximum number of entries that the latest snapshots of all logs may have together. */
    @GuardedBy("this")
    private long capacity = Long.MAX_VALUE;
    /** The number of unpacked entries that fit into the budget. */
    @GuardedBy("this")
    private long budgetEntries = Long.MAX_VALUE;

    @GuardedBy("this")
    private volatile Limits limits;
    /**
     * The maximum grant for a split snapshot. It is a fair share of the entries that fit into the
     * heap budget: small logs get all that they need, and the large ones divide the rest.
     */
    private volatile long maxEntriesPerLog = Long.MAX_VALUE;

    /**
     * Sets the capacity to the number of unpacked entries that fit below {@link
     * Limits#refusalThreshold}, which is normally half of the heap.
     */
    public synchronized void configure(Limits limits) {
        this.limits = limits;
        capacity = limits.refusalThreshold() / Limits.ENTRY_BYTES;
        budgetEntries = limits.budget() / Limits.ENTRY_BYTES;
        maxEntriesPerLog = Math.min(maxEntriesPerLog, budgetEntries);
    }

    Limits limits() {
        return limits;
    }

    void update(Collection<TrackedLog> logs) {
        long[] entries = logs.stream().mapToLong(log -> log.size().entries()).toArray();
        long toShare = budgetEntries();
        maxEntriesPerLog = Math.min(toShare, MaxMinFairShare.of(entries, toShare));
    }

    private synchronized long budgetEntries() {
        return budgetEntries;
    }

    /** Removes the accounts of the partitions that have left this broker. */
    void sweep(Collection<TrackedLog> logs) {
        Set<Partition> present =
                logs.stream().map(log -> Partition.of(log.state())).collect(Collectors.toSet());
        synchronized (this) {
            accounts.keySet().retainAll(present);
            totalEntries = accounts.values().stream().mapToLong(Latest::entries).sum();
        }
    }

    /**
     * Returns the maximum number of packed entries that DescribeProducers lists for one partition.
     */
    public int maxListed() {
        return (int) Math.min(MAX_LISTED, maxEntriesPerLog / LISTED_DIVISOR);
    }

    /**
     * Returns how many entries the log's next snapshot may have, and records that in its account.
     *
     * @param isLoading whether the broker is loading its logs and has packed entries. The grant is
     *     then smaller, because the logs that load later have no account yet
     */
    synchronized long grant(ProducerState state, boolean isLoading) {
        Size size = Size.of(state);
        long before = latestOf(state).entries;
        long ofOthers = totalEntries - before;
        long free = Math.max(0, capacity - ofOthers);
        long granted = size.entries();
        if (size.packedEntries() > 0 || granted > free || isLoading) {
            long max = Math.min(maxEntriesPerLog, free / FREE_DIVISOR);
            if (isLoading) {
                max = Math.min(max, Math.max(before, (budgetEntries - ofOthers) / FREE_DIVISOR_AT_LOAD));
            }
            granted = Math.min(granted, Math.max(max, size.openTransactions()));
        }
        set(state, state.endOffset(), granted);
        return granted;
    }

    /**
     * Returns, for each log, a lower bound on its grant if the broker shut down now. The exact
     * grant depends on the order in which the logs close. It leaves out the logs whose snapshots
     * would not be split.
     *
     * @param maySplitUnpacked whether a log without packed entries may get a split snapshot
     */
    synchronized Map<TrackedLog, Long> minEntriesAtStop(Collection<TrackedLog> logs, boolean maySplitUnpacked) {
        long maxTotal = totalEntries;
        for (TrackedLog log : logs) {
            maxTotal += maxEntriesAtStop(log) - latestOf(log.state()).entries;
        }
        Map<TrackedLog, Long> minEntries = new HashMap<>();
        for (TrackedLog log : logs) {
            Size size = log.size();
            long free = Math.max(0, capacity - (maxTotal - maxEntriesAtStop(log)));
            boolean isWhole = size.packedEntries() == 0 && (!maySplitUnpacked || size.entries() <= free);
            long granted = isWhole ? size.entries() : Math.min(maxEntriesPerLog, free / FREE_DIVISOR);
            Latest latest = latestOf(log.state());
            // Kafka takes no new snapshot of a log that has had no write since its latest one.
            if (latest.offset == log.state().endOffset() && granted < size.entries()) {
                granted = Math.min(granted, Math.max(latest.entries, granted / ENLARGE_FACTOR));
            }
            if (granted < size.entries()) {
                minEntries.put(log, granted);
            }
        }
        return minEntries;
    }

    private long maxEntriesAtStop(TrackedLog log) {
        Size size = log.size();
        long wanted = size.packedEntries() == 0
                ? size.entries()
                : Math.min(size.entries(), Math.max(maxEntriesPerLog, size.openTransactions()));
        return Math.max(wanted, latestOf(log.state()).entries);
    }

    /** Returns the number of entries in the log's latest snapshot. */
    synchronized long entriesOf(ProducerState state) {
        return latestOf(state).entries;
    }

    private Latest latestOf(ProducerState state) {
        return accounts.getOrDefault(Partition.of(state), Latest.NONE);
    }

    /**
     * Records the offset of a log's latest snapshot, and how many entries Kafka would load from it.
     */
    public synchronized void set(ProducerState state, long offset, long entries) {
        totalEntries += entries - latestOf(state).entries;
        accounts.put(Partition.of(state), new Latest(offset, entries));
    }

    /**
     * Lowers a log's account to the entries that have not expired, because Kafka skips the others
     * when it loads the snapshot.
     */
    public synchronized void expired(ProducerState state, long entriesLeft) {
        Latest latest = latestOf(state);
        set(state, latest.offset, Math.min(entriesLeft, latest.entries));
    }
}
