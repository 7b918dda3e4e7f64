package io.tollgate.kafka.lives;

import java.util.List;

/**
 * All that Kafka keeps for one producer in one log.
 *
 * @param transactionOffset -1 without an open transaction
 * @param batches the oldest first
 */
public record Entry(short epoch, int coordinatorEpoch, long timeMs, long transactionOffset, List<Batch> batches) {
    public record Batch(int lastSequence, long lastOffset, int offsetDelta, long timeMs) {}

    /** -1 without a batch. */
    long lastOffset() {
        return batches.isEmpty() ? -1 : last().lastOffset;
    }

    /** Whether they differ only in what they know of the time before the producer's last write. */
    boolean endsLike(Entry other) {
        boolean hasSameLastBatch = batches.isEmpty()
                || other.batches.isEmpty()
                || last().lastSequence == other.last().lastSequence && last().lastOffset == other.last().lastOffset;
        return epoch == other.epoch
                && timeMs == other.timeMs
                && transactionOffset == other.transactionOffset
                && hasSameLastBatch;
    }

    private Batch last() {
        return batches.get(batches.size() - 1);
    }
}
