package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Plan;

/**
 * Tells whether a broker without the agent could hold this broker's producer state. The most that
 * it could hold is the <i>stock limit</i>.
 *
 * <p>Within that limit, the agent packs only in memory: Kafka's snapshots have all entries, and
 * DescribeProducers lists them all. Beyond it, both would be too large for the heap.
 *
 * <p>The answer errs towards yes. Each entry counts with its smallest size, and the state may take
 * nearly all heap. A wrong yes makes a start without the agent run out of memory, which is loud and
 * loses nothing. A wrong no would silently cost that start its producers.
 */
public final class StockLimit {
    /**
     * The heap as a broker without the agent would have it, in bytes. No mode changes it.
     *
     * @param reserved the log cleaner's buffer and the broker's working memory
     * @param loadLimits the thresholds that apply to a restart
     */
    public record StockHeap(long max, long reserved, Limits loadLimits) {
        long available() {
            return Math.max(max - reserved, loadLimits.budget());
        }

        /**
         * Returns the room for the smallest entries that a replay may leave. It is under half of
         * the heap, because those entries can have five batches each.
         */
        public long roomForReplay() {
            return Math.max(max / 2 - reserved, max / 8);
        }
    }

    /** The factor by which a heap must exceed its state, so that the garbage collector has room. */
    private static final double COLLECTOR_FACTOR = 1.5;

    /** The factor by which the free heap must exceed the responses, which need large arrays. */
    private static final double RESPONSE_FACTOR = 1.25;

    private final Usage usage;
    private volatile long limitBytes = Long.MAX_VALUE;
    private volatile StockHeap heap = new StockHeap(Long.MAX_VALUE, 0, new Limits(0, 0, 0));

    /**
     * Whether the limit was exceeded when shutdown began, or null before that. During shutdown the
     * logs close one by one, so their total can no longer be measured.
     */
    private volatile Boolean wasExceededAtStop;

    private volatile boolean wasExceededInLoad;

    public StockLimit(Usage usage) {
        this.usage = usage;
    }

    /** Sets the limit of a broker that starts or runs. */
    public void configure(long bytes, StockHeap stockHeap) {
        limitBytes = bytes;
        heap = stockHeap;
        wasExceededAtStop = null;
        wasExceededInLoad = false;
    }

    /** Notes that shutdown begins. The answer then stays as it is now. */
    public void stop() {
        wasExceededAtStop = isExceeded();
    }

    public boolean isExceeded() {
        return isExceededWith(0);
    }

    /**
     * Whether the limit is exceeded, or was at an earlier call in this startup. A recovery drops a
     * log's entries after each segment and loads them again, so the usage is often too low.
     */
    public boolean isExceededInLoad() {
        if (isExceeded()) {
            wasExceededInLoad = true;
        }
        return wasExceededInLoad;
    }

    /** Whether the limit is exceeded if these entries, which the usage lacks, count too. */
    public boolean isExceededWith(long furtherEntries) {
        Boolean atStop = wasExceededAtStop;
        return atStop != null ? atStop : stockBytes(furtherEntries) > limitBytes;
    }

    /** Whether the broker is beyond the stock limit, and only packing lets it hold its state. */
    public boolean dependsOnAgent() {
        return needsPackedEntries() || removalHeapBytes() > 0;
    }

    /** Whether the broker has packed entries, and is beyond the stock limit. */
    public boolean needsPackedEntries() {
        return usage.packedEntries() > 0 && isExceeded();
    }

    /** Returns the least heap that producer state would take without the agent, in bytes. */
    private long stockBytes(long furtherEntries) {
        // The smallest transactional ID takes about as much as the smallest entry.
        long packableIds = usage.ids().bytesAsUnpacked(ObjectSizes.HERE.smallEntry());
        long otherIds = usage.current(Kind.TRANSACTIONAL_IDS) - usage.idBytes();
        long transactions = ObjectSizes.inThisJvm(usage.current(Kind.TRANSACTIONS) + otherIds);
        return entryBytes(furtherEntries) + packableIds + transactions;
    }

    private long entryBytes(long furtherEntries) {
        long entries = usage.current(Kind.UNPACKED) / Limits.ENTRY_BYTES + usage.packedEntries() + furtherEntries;
        return entries * ObjectSizes.HERE.smallEntry();
    }

    /**
     * Returns the entries with which a broker without the agent is safe, also if it has to replay
     * them. Unlike the stock limit, this answer errs towards too few.
     */
    public long safeEntries() {
        long beside = heap.available() - usage.idsAsUnpacked() - usage.current(Kind.TRANSACTIONS);
        return Math.max(0, Math.min(heap.roomForReplay(), beside)) / ObjectSizes.HERE.smallEntry();
    }

    /**
     * Whether the transactional IDs alone would reach the refusal threshold if none were packed.
     */
    public boolean isHalfFullOfIds() {
        return usage.ids().bytesAsUnpacked(ObjectSizes.HERE.transactionalId()) > heap.loadLimits.refusalThreshold();
    }

    /** Returns the bytes of packed transactional IDs that may always be unpacked at once. */
    public long slackBytes() {
        return Plan.slackOf(heap.loadLimits);
    }

    /** Returns the bytes of heap that this broker has free for large responses. */
    public long freeBytes() {
        return Math.max(slackBytes(), (long) ((heap.available() - usage.all()) / RESPONSE_FACTOR));
    }

    /**
     * Returns the bytes of heap from which a response to ListTransactions takes no more packed IDs.
     * That is twice what a stock broker would have free, because its response shares the names with
     * its IDs, and ours copies them. It is never more than this broker has free.
     */
    public long listBytes() {
        long stockFree = heap.available() - stockBytes(0);
        return Math.max(slackBytes(), Math.min(2 * stockFree, freeBytes()));
    }

    /**
     * Returns the maximum heap in bytes that a broker without the agent needs to load the
     * transactional IDs, also in a failover. It is 0 if this broker's heap is enough.
     */
    public long removalHeapBytes() {
        // Beyond the limit, Kafka's snapshots have only a budget of entries.
        long entries = Math.min(entryBytes(0), isExceeded() ? heap.loadLimits.budget() : Long.MAX_VALUE);
        long bytes = usage.idsAsUnpacked() + usage.current(Kind.TRANSACTIONS) + entries;
        boolean fits = usage.ids().packed() == 0 || bytes <= heap.available();
        return fits ? 0 : heap.reserved + (long) (COLLECTOR_FACTOR * bytes);
    }
}
