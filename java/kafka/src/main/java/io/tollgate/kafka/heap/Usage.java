package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.HeapAdapter.TransactionalIds;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The bytes of all producer state. Each log reports its size when the agent has changed it or heard
 * of a new entry. Other changes, such as the end of a transaction, show after the next tick.
 */
final class Usage {
    /** Until so many entries are packed, their mean says little. */
    private static final int ENTRIES_FOR_MEAN = 1_000;

    private static final int USUAL_PACKED_BYTES = 16;

    private final AtomicLong unpacked = new AtomicLong();
    private final AtomicLong packed = new AtomicLong();
    private final AtomicLong packedEntries = new AtomicLong();
    private final AtomicLong ofTransactions = new AtomicLong();
    private final AtomicLong ofTransactionalIds = new AtomicLong();
    private final AtomicLong everAdded = new AtomicLong();
    private volatile long latestBytesPerEntry;

    /** A log has changed. */
    void replace(Size before, Size after) {
        add(unpacked, after.unpackedBytes() - before.unpackedBytes());
        add(packed, after.packedBytes() - before.packedBytes());
        add(packedEntries, after.packedEntries() - before.packedEntries());
        add(ofTransactions, after.transactionBytes() - before.transactionBytes());
    }

    /** All request threads share the sums, and most changes touch only one. */
    private static void add(AtomicLong sum, long difference) {
        if (difference != 0) {
            sum.addAndGet(difference);
        }
    }

    /** Kafka has added or loaded entries. */
    void addEntries(long count) {
        everAdded.addAndGet(count * bytesPerEntry());
    }

    void addTransactionalId(long bytes) {
        ofTransactionalIds.addAndGet(bytes);
    }

    void setTransactionalIds(TransactionalIds ids) {
        ofTransactionalIds.set(ids.count() * Limits.TRANSACTIONAL_ID_BYTES + ids.nameBytes());
    }

    /** What the entries took that were packed last. */
    void setLatestBytesPerEntry(long bytes) {
        latestBytesPerEntry = bytes;
    }

    /**
     * What a new entry will take when it is packed. Clients choose IDs and times, so the latest
     * entries may take far more than the mean.
     */
    long bytesPerEntry() {
        long entries = packedEntries.get();
        long mean = entries < ENTRIES_FOR_MEAN ? USUAL_PACKED_BYTES : (packed.get() + entries - 1) / entries;
        return Math.max(mean, latestBytesPerEntry);
    }

    /** Entries that could be packed. */
    long unpacked() {
        return unpacked.get();
    }

    long packed() {
        return packed.get();
    }

    long packedEntries() {
        return packedEntries.get();
    }

    /** Open transactions and verifications. */
    long ofTransactions() {
        return ofTransactions.get();
    }

    long ofTransactionalIds() {
        return ofTransactionalIds.get();
    }

    /** State that can be neither packed nor forgotten. */
    long fixed() {
        return ofTransactions() + ofTransactionalIds();
    }

    /** State that packing makes no smaller. */
    long firm() {
        return packed() + fixed();
    }

    long all() {
        return unpacked() + firm();
    }

    /** The packed size of all entries that were ever added or loaded. */
    long everAdded() {
        return everAdded.get();
    }
}
