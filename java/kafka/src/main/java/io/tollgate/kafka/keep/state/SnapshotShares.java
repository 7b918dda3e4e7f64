package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.MaxMinFairShare;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import java.util.Collection;

/**
 * Limits the entries in Kafka's producer snapshots beyond the {@link StockLimit}, so that a broker
 * without the agent can still load the latest snapshots of all logs together.
 *
 * <p>Each log gets a <i>grant</i>: the number of entries that its snapshot may have. A log with
 * more entries writes a <i>split</i> snapshot, whose other entries are in a file of the agent. The
 * grant is a fair share of the entries that fit into the heap budget: small logs get all that they
 * need, and the large ones divide the rest.
 *
 * <p>The limits stay when the budget is switched off, because Kafka writes its last snapshots after
 * that.
 */
public final class SnapshotShares {
    /**
     * The maximum grant: {@code refusal threshold / 4}, in entries. The chosen entries are in the
     * heap while a snapshot is written, and Kafka keeps a snapshot for each segment.
     */
    private static final int MAX_GRANT_DIVISOR = 4;

    /** The maximum grant in any heap: what Kafka can read, less one entry for the link. */
    private static final int MAX_GRANT = SplitSnapshot.MAX_ENTRIES - 1;

    /**
     * The maximum grant of a loading log: {@code heap budget / 64}, in entries. That is little,
     * because nobody knows yet how many logs will follow.
     */
    private static final int LOAD_GRANT_DIVISOR = 64;

    /** The maximum number of packed entries that DescribeProducers lists for one partition. */
    private static final int MAX_LISTED = 10_000;

    /**
     * A second limit on the packed entries that DescribeProducers lists for a partition: a quarter
     * of the fair share. It keeps a response for many partitions small enough for the heap.
     */
    private static final int LISTED_DIVISOR = 4;

    private final Planner planner;
    private final Usage usage;
    private final StockLimit stockLimit;
    private volatile Limits limits;

    /** The number of entries at which the large logs are level, as of the latest update. */
    private volatile long fairShare = Long.MAX_VALUE;

    public SnapshotShares(Planner planner, Usage usage, StockLimit stockLimit) {
        this.planner = planner;
        this.usage = usage;
        this.stockLimit = stockLimit;
    }

    public void configure(Limits next) {
        limits = next;
    }

    public Limits limits() {
        return limits;
    }

    /** Divides the budget between these logs. */
    public void update(Collection<TrackedLog> logs) {
        long[] entries = logs.stream().mapToLong(TrackedLog::entries).toArray();
        fairShare = MaxMinFairShare.of(entries, budgetEntries());
    }

    private long budgetEntries() {
        return limits.budget() / Limits.ENTRY_BYTES;
    }

    /** Whether the log has packed entries, or may get some under the current settings. */
    public boolean mayBePacked(TrackedLog log) {
        return planner.latest(log.phase()).policy().allows(Capability.PACK)
                || log.state().producers().packedCount() > 0;
    }

    /** Whether no snapshot needs to be split at present. */
    public boolean keepsAll() {
        return !stockLimit.isExceeded()
                || usage.packedEntries() == 0 && !planner.policy().allows(Capability.PACK);
    }

    /** Returns how many entries the snapshot of a loaded log may have. */
    public long grant(TrackedLog log) {
        // A log that has been closed is no longer in the usage.
        long uncounted = log.isOpen() ? 0 : log.state().producers().size();
        boolean maySplit = mayBePacked(log) && stockLimit.isExceededWith(uncounted);
        return maySplit ? Math.max(grant(), log.state().openTransactions()) : Long.MAX_VALUE;
    }

    /** Returns the grant of each log that has been loaded. Open transactions may exceed it. */
    private long grant() {
        long ofHeap = limits.refusalThreshold() / Limits.ENTRY_BYTES / MAX_GRANT_DIVISOR;
        return Math.min(Math.min(fairShare, ofHeap), MAX_GRANT);
    }

    /** Returns the grant of each log that is loading. */
    public long grantInLoad() {
        return Math.min(grant(), budgetEntries() / LOAD_GRANT_DIVISOR);
    }

    /**
     * Returns the maximum number of packed entries that DescribeProducers lists for one partition.
     */
    public int maxListed() {
        long share = Math.min(fairShare, budgetEntries());
        return stockLimit.isExceeded() ? (int) Math.min(MAX_LISTED, share / LISTED_DIVISOR) : Integer.MAX_VALUE;
    }
}
