package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Limits;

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
    private final Usage usage;
    private volatile long limitBytes = Long.MAX_VALUE;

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
    public void configure(long bytes) {
        limitBytes = bytes;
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

    /** Returns the least heap that producer state would take without the agent, in bytes. */
    private long stockBytes(long furtherEntries) {
        long entries = usage.current(Kind.UNPACKED) / Limits.ENTRY_BYTES + usage.packedEntries() + furtherEntries;
        return entries * ObjectSizes.HERE.smallEntry()
                + usage.current(Kind.TRANSACTIONS)
                + usage.current(Kind.TRANSACTIONAL_IDS);
    }
}
