package io.tollgate.kafka.pack;

import java.util.Arrays;
import java.util.Comparator;

/**
 * All that Kafka keeps for one producer ID in one log, as plain numbers.
 *
 * @param lastTimeMs of its last record or marker. Clients choose the first, and brokers the second
 * @param transactionOffset where its open transaction begins, or {@link #NONE}
 * @param batches {@value #FIELDS} numbers for each batch, the oldest batch first. Nobody changes it
 */
public record PackedEntry(
        long producerId, short epoch, int coordinatorEpoch, long lastTimeMs, long transactionOffset, long[] batches) {
    public static final int NONE = -1;

    // The numbers of a batch.
    public static final int LAST_SEQUENCE = 0;
    public static final int LAST_OFFSET = 1;
    public static final int OFFSET_DELTA = 2;
    public static final int TIME = 3;
    public static final int FIELDS = 4;

    static final Comparator<PackedEntry> BY_ID = (one, other) -> Long.compare(one.producerId, other.producerId);

    /**
     * In a packed file, it hides the entry of the file's base. By Kafka's rule it has long expired.
     */
    static PackedEntry tombstone(long producerId) {
        return new PackedEntry(producerId, (short) 0, NONE, 0, NONE, new long[0]);
    }

    public boolean isTombstone() {
        return batches.length == 0 && lastTimeMs == 0 && !hasOpenTransaction();
    }

    /** False if the entry cannot have been like this when its log ended at the offset. */
    boolean existedAt(long endOffset) {
        return !isTombstone() && lastOffset() < endOffset;
    }

    public int batchCount() {
        return batches.length / FIELDS;
    }

    /** Of its last record; {@link #NONE} if a transaction's marker has begun a new epoch since. */
    public long lastOffset() {
        return ofLastBatch(LAST_OFFSET, NONE);
    }

    long ofLastBatch(int field, long withoutBatch) {
        return batches.length == 0 ? withoutBatch : batches[batches.length - FIELDS + field];
    }

    public boolean hasOpenTransaction() {
        return transactionOffset != NONE;
    }

    /** Only a marker sets the coordinator's epoch, or leaves an entry without a record. */
    public boolean isTransactional() {
        return hasOpenTransaction() || coordinatorEpoch >= 0 || batches.length == 0;
    }

    /**
     * Orders the entries of one kind, the longest idle first. An entry does not keep the offset of
     * a transaction's marker, but it keeps the time that a broker gave the marker.
     */
    public long rank() {
        return isTransactional() ? lastTimeMs : lastOffset();
    }

    /** Kafka's own rule. */
    public boolean isExpired(long nowMs, long expirationMs) {
        return !hasOpenTransaction() && nowMs - lastTimeMs >= expirationMs;
    }

    /** An open transaction stays unpacked, so that DescribeProducers and each snapshot have it. */
    boolean canBePacked() {
        return !hasOpenTransaction();
    }

    /** What a snapshot of Kafka keeps: only the last batch, with the time of the entry. */
    PackedEntry asInSnapshot() {
        if (batches.length == 0 || batches.length == FIELDS && batches[TIME] == lastTimeMs) {
            return this;
        }
        long[] last = Arrays.copyOfRange(batches, batches.length - FIELDS, batches.length);
        last[TIME] = lastTimeMs;
        return new PackedEntry(producerId, epoch, coordinatorEpoch, lastTimeMs, transactionOffset, last);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof PackedEntry entry
                && producerId == entry.producerId
                && epoch == entry.epoch
                && coordinatorEpoch == entry.coordinatorEpoch
                && lastTimeMs == entry.lastTimeMs
                && transactionOffset == entry.transactionOffset
                && Arrays.equals(batches, entry.batches);
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(producerId) + Arrays.hashCode(batches);
    }

    @Override
    public String toString() {
        return "producer " + producerId + ", epoch " + epoch + ", coordinator " + coordinatorEpoch + ", time "
                + lastTimeMs + ", transaction " + transactionOffset + ", batches " + Arrays.toString(batches);
    }
}
