package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.MaxMinFairShare;
import io.tollgate.kafka.heap.state.Size;
import io.tollgate.kafka.heap.state.TrackedLog;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the latest snapshots of all logs within what a broker without the agent can load. Each log
 * writes its snapshot at a time of its own, so this class keeps an account of what each one holds.
 * After a crash, the logs that load first find no accounts, and may add about one budget too much.
 *
 * <p>Bounded: one account for each log. The limits stay when the budget is switched off,
 * because Kafka writes its last snapshots after that.
 */
public final class SnapshotShares {
    /** A stop writes a split snapshot anew if it can get this many times its entries. */
    static final int ENLARGE_FACTOR = 2;

    /**
     * A split snapshot takes at most this part of what is free, so that some is left for others.
     */
    private static final int FREE_DIVISOR = 4;
    /** The same while logs load, of one budget. Nobody knows yet how many will follow. */
    private static final int FREE_DIVISOR_AT_LOAD = 64;

    /** DescribeProducers shows no more packed entries of a partition. */
    private static final int MAX_LISTED = 10_000;
    /** All partitions together show this part of what their snapshots may hold. */
    private static final int LISTED_DIVISOR = 4;

    /** A partition that moves to another disk has a log on each. */
    private record Partition(String topic, int number, String disk) {
        static Partition of(ProducerState state) {
            return new Partition(state.topic(), state.partition(), state.disk());
        }
    }

    /** A log's latest snapshot. Kafka would load so many entries from it. */
    private record Latest(long offset, long entries) {
        static final Latest NONE = new Latest(-1, 0);
    }

    // Guarded by this:
    private final Map<Partition, Latest> accounts = new HashMap<>();
    private long totalEntries;
    private long capacity = Long.MAX_VALUE;
    private long budgetEntries = Long.MAX_VALUE;

    private volatile Limits limits;
    /** The logs with most entries each get so many. */
    private volatile long maxEntriesPerLog = Long.MAX_VALUE;

    /**
     * The budget counts more for an entry than Kafka needs for one that it has loaded. The
     * difference is what Kafka takes while it reads the file.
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

    /** Closes the accounts of partitions that have left this broker. */
    void sweep(Collection<TrackedLog> logs) {
        // Each log gets an account when it loads.
        if (accountCount() == logs.size()) {
            return;
        }
        Set<Partition> present =
                logs.stream().map(log -> Partition.of(log.state())).collect(Collectors.toSet());
        synchronized (this) {
            accounts.keySet().retainAll(present);
            totalEntries = accounts.values().stream().mapToLong(Latest::entries).sum();
        }
    }

    private synchronized int accountCount() {
        return accounts.size();
    }

    /** How many packed entries of a partition DescribeProducers shows. */
    public int maxListed() {
        return (int) Math.min(MAX_LISTED, maxEntriesPerLog / LISTED_DIVISOR);
    }

    /**
     * @param isLoading whether this is a start that has to pack. The logs that will follow have
     *     snapshots, and no account yet
     * @return how many entries the log's next snapshot may have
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
     * How many entries the last snapshots get at least if the broker stops now, in whichever order
     * its logs close. It leaves out the logs whose snapshots will be whole.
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
            // Kafka takes no further snapshot of a log that has had no write.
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

    /** Those of the log's latest snapshot. */
    synchronized long entriesOf(ProducerState state) {
        return latestOf(state).entries;
    }

    private Latest latestOf(ProducerState state) {
        return accounts.getOrDefault(Partition.of(state), Latest.NONE);
    }

    /** Kafka would load so many entries from the log's latest snapshot, which has this offset. */
    public synchronized void set(ProducerState state, long offset, long entries) {
        totalEntries += entries - latestOf(state).entries;
        accounts.put(Partition.of(state), new Latest(offset, entries));
    }

    /** Kafka skips what has expired, so the snapshot now counts for no more than the log has. */
    public synchronized void expired(ProducerState state, long entriesLeft) {
        Latest latest = latestOf(state);
        set(state, latest.offset, Math.min(entriesLeft, latest.entries));
    }
}
