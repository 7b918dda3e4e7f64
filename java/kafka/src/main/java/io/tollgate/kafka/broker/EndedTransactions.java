package io.tollgate.kafka.broker;

import java.util.Map;
import java.util.NavigableMap;
import org.apache.kafka.storage.internals.log.TxnMetadata;

/**
 * Bounds {@code ProducerStateManager.unreplicatedTxns}, in which a log keeps each ended transaction
 * until the high watermark passes its marker. A recovery or a replay does not move the high
 * watermark, so it would keep all transactions of a segment.
 *
 * <p>Kafka reads only the lowest first offset from that map, and keeps the last stable offset at or
 * below it. So two transactions can be <i>merged</i> into one that covers the offsets of both. The
 * last stable offset then differs only while the high watermark lies within a merged transaction,
 * and is lower than without the merge: a consumer may get a record later, but never earlier.
 */
public final class EndedTransactions {
    /**
     * The maximum number of ended transactions that a log keeps after a merge. They then take under
     * 40 kB. A log with fewer is never merged, so its consumers never wait longer.
     */
    public static final int MAX = 256;

    /** The heap that Kafka needs for one ended transaction, in bytes. */
    public static final int BYTES = 150;

    private EndedTransactions() {}

    /**
     * Merges old transactions until at most {@link #MAX} remain. The caller holds the log's lock,
     * unless the log is still loading.
     *
     * <p>The oldest transaction never grows. Otherwise a high watermark that always lags by more
     * than {@link #MAX} transactions would never pass it, and consumers would wait forever.
     *
     * <p>A replay brings back transactions that the high watermark has long passed. They are
     * removed first, as Kafka would do after the replay. If they were merged with later ones, the
     * last stable offset would fall back to them.
     *
     * @param byFirstOffset Kafka's map, whose values are {@code TxnMetadata}
     */
    public static void merge(NavigableMap<Long, ?> byFirstOffset, long highWatermark) {
        while (!byFirstOffset.isEmpty()
                && ((TxnMetadata) byFirstOffset.firstEntry().getValue()).lastOffset.getAsLong() < highWatermark) {
            byFirstOffset.pollFirstEntry();
        }
        while (byFirstOffset.size() > MAX) {
            Map.Entry<Long, ?> second = byFirstOffset.higherEntry(byFirstOffset.firstKey());
            Map.Entry<Long, ?> third = byFirstOffset.higherEntry(second.getKey());
            TxnMetadata merged = (TxnMetadata) second.getValue();
            TxnMetadata removed = (TxnMetadata) third.getValue();
            // Extend first, so that an error cannot leave a transaction's offsets uncovered.
            if (removed.lastOffset.getAsLong() > merged.lastOffset.getAsLong()) {
                merged.lastOffset = removed.lastOffset;
            }
            byFirstOffset.remove(third.getKey());
        }
    }
}
