package io.tollgate.kafka.keep.plan;

/**
 * The broker's situation at one moment. It is all that {@link Plan} knows about the broker.
 *
 * @param current the bytes of heap that the broker's state takes now
 * @param afterFailover those bytes, plus the transaction state that this broker would load if other
 *     coordinators failed. Finished transactional IDs count with their packed size
 * @param indexBytes the part of {@link Kind#PACKED} that is the index of the entries on disk
 * @param recentUnpacks how many lookups had to unpack an entry within {@link
 *     Tuning#WORKING_SET_WINDOW_MS}
 * @param maxReplicas the largest replica count of the partitions that this broker leads; at least 1
 * @param isHeapNearlyFull whether the garbage collector reports a heap that stays nearly full
 */
public record UsageSnapshot(
        Amounts current,
        Amounts afterFailover,
        long indexBytes,
        StoreState store,
        long recentUnpacks,
        int maxReplicas,
        boolean isHeapNearlyFull) {

    /**
     * Returns the bytes of transaction state that a coordinator failover would add to this broker.
     */
    public long failoverBytes() {
        return Math.max(0, afterFailover.all() - current.all());
    }

    /** Returns the bytes of the packed entries in the heap, which could move to disk. */
    long movableBytes() {
        return current.of(Kind.PACKED) - indexBytes;
    }

    /** Returns the part of {@link #movableBytes} that belongs to blocked log directories. */
    long blockedBytes() {
        // Other threads add entries while a snapshot is taken.
        return Math.min(movableBytes(), store.blockedBytes());
    }

    /** Returns this usage less some bytes of open transactions and verifications. */
    public UsageSnapshot withoutTransactions(long bytes) {
        long change = -Math.min(bytes, current.of(Kind.TRANSACTIONS));
        return with(current.plus(Kind.TRANSACTIONS, change), afterFailover.plus(Kind.TRANSACTIONS, change), indexBytes);
    }

    public UsageSnapshot with(Amounts otherCurrent, Amounts otherAfterFailover, long otherIndexBytes) {
        return new UsageSnapshot(
                otherCurrent, otherAfterFailover, otherIndexBytes, store, recentUnpacks, maxReplicas, isHeapNearlyFull);
    }
}
