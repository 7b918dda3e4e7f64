package io.tollgate.kafka.store.block;

import java.util.Arrays;
import java.util.Comparator;

/**
 * An <i>entry</i>: all that Kafka keeps for one producer ID in one log, as primitive values. It is
 * an immutable copy of Kafka's {@code ProducerStateEntry}. A <i>marker</i> is the control record
 * that commits or aborts a transaction.
 *
 * @param lastTimeMs the timestamp of the producer's last record or marker. The client chooses a
 *     record's timestamp, and the broker a marker's
 * @param transactionOffset the first offset of the producer's open transaction, or {@link #NONE}
 * @param batches {@value #FIELDS} numbers for each retained batch, the oldest batch first. Callers
 *     must not change the array
 */
public record PackedEntry(
        long producerId, short epoch, int coordinatorEpoch, long lastTimeMs, long transactionOffset, long[] batches) {
    public static final int NONE = -1;

    // The indexes of a batch's numbers in the array batches, and how many numbers a batch has.
    public static final int LAST_SEQUENCE = 0;
    public static final int LAST_OFFSET = 1;
    public static final int OFFSET_DELTA = 2;
    public static final int TIME = 3;
    public static final int FIELDS = 4;

    public static final Comparator<PackedEntry> BY_ID = (one, other) -> Long.compare(one.producerId, other.producerId);

    /**
     * Returns a tombstone: a dummy entry which says, in one of the agent's files ({@code
     * PackedFile}), that this producer has no entry. It has no batch and the timestamp 0, so Kafka
     * would treat it as expired.
     */
    public static PackedEntry tombstone(long producerId) {
        return new PackedEntry(producerId, (short) 0, NONE, 0, NONE, new long[0]);
    }

    public boolean isTombstone() {
        return batches.length == 0 && lastTimeMs == 0 && !hasOpenTransaction();
    }

    /**
     * Whether this entry's last record lies before {@code endOffset}, so that a snapshot at that
     * offset could contain the entry. False for a tombstone.
     */
    public boolean existedAt(long endOffset) {
        return !isTombstone() && lastOffset() < endOffset;
    }

    public int batchCount() {
        return batches.length / FIELDS;
    }

    /**
     * Returns the offset of the producer's last record, or {@link #NONE} if the entry has no batch.
     * Kafka drops the batches when a marker begins a new epoch.
     */
    public long lastOffset() {
        return ofLastBatch(LAST_OFFSET, NONE);
    }

    /**
     * Returns a field of the last batch, such as {@link #LAST_OFFSET}, or {@code withoutBatch} if
     * the entry has no batch.
     */
    public long ofLastBatch(int field, long withoutBatch) {
        return batches.length == 0 ? withoutBatch : batches[batches.length - FIELDS + field];
    }

    public boolean hasOpenTransaction() {
        return transactionOffset != NONE;
    }

    /** Returns a copy in which no transaction is open. */
    public PackedEntry withoutTransaction() {
        return new PackedEntry(producerId, epoch, coordinatorEpoch, lastTimeMs, NONE, batches);
    }

    /**
     * Whether the producer has used transactions in this log. It has if a transaction is open, or
     * if the entry shows the traces of a marker: a coordinator epoch, or no batch at all.
     */
    public boolean isTransactional() {
        return hasOpenTransaction() || coordinatorEpoch >= 0 || batches.length == 0;
    }

    /**
     * Returns the entry's rank, which is lower the longer its producer has been idle. For a
     * non-transactional entry, the rank is its last offset. For a transactional entry, it is its
     * timestamp: the entry does not keep its marker's offset, but does keep the time that a broker
     * gave the marker. So ranks of the two kinds cannot be compared.
     */
    public long rank() {
        return isTransactional() ? lastTimeMs : lastOffset();
    }

    /** Whether Kafka would remove this entry as expired at {@code nowMs}. */
    public boolean isExpired(long nowMs, long expirationMs) {
        return !hasOpenTransaction() && nowMs - lastTimeMs >= expirationMs;
    }

    /**
     * Whether this entry may be packed. An entry with an open transaction may not, so that
     * DescribeProducers and each of Kafka's snapshots always include it.
     */
    public boolean canBePacked() {
        return !hasOpenTransaction();
    }

    /**
     * Returns this entry as Kafka would load it from a snapshot: with only its last batch, which
     * gets the entry's timestamp. Returns the same object if that changes nothing.
     */
    public PackedEntry asInSnapshot() {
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
