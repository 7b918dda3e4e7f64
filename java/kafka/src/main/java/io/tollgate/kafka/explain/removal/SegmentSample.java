package io.tollgate.kafka.explain.removal;

import io.tollgate.kafka.explain.removal.SegmentReader.Header;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * Estimates how many producers have begun to write to a partition in one segment. It reads a
 * <i>window</i> of {@value #WINDOW_BYTES} bytes in each <i>stride</i> of bytes, and each window
 * only once, however the segment grows.
 *
 * <p>A window cannot tell whether a producer has written before. But its batches can: the first one
 * has the sequence number 0. Where compaction may have removed that one, each low sequence number
 * counts. A high epoch shows an old producer too, whose transactions each begin at 0.
 *
 * <p>Not thread-safe.
 */
final class SegmentSample {
    static final int WINDOW_BYTES = 16 << 10;

    /**
     * The epoch from which a batch is not taken for its producer's first. With transaction.version
     * 2, each transaction raises the epoch and begins at sequence 0. So the sample misses a
     * producer that reaches a partition only after this many transactions.
     */
    private static final int OLD_EPOCH = 16;

    private static final int OLD_SEQUENCE = 100;
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final long strideBytes;
    private final long firstWindow;

    /** The position of the first batch that was neither read nor skipped. */
    private long position;
    /** The offset that this batch has unless compaction has removed some, or {@link #UNKNOWN}. */
    private long nextOffset;

    private boolean isCompacted;
    private long counted;

    /**
     * Creates an empty sample.
     *
     * @param strideBytes at least {@link #WINDOW_BYTES}, with which the sample reads every batch
     * @param random places the windows, so that each batch is equally likely to be in one
     */
    SegmentSample(long baseOffset, long strideBytes, long random) {
        this.strideBytes = strideBytes;
        this.firstWindow = Math.floorMod(random, strideBytes) - strideBytes;
        this.nextOffset = baseOffset;
    }

    long producers() {
        return counted * strideBytes / WINDOW_BYTES;
    }

    /** Whether a file of this size lacks batches that the sample has passed, as if truncated. */
    boolean isBeyond(long fileBytes) {
        return position > fileBytes;
    }

    /** Reads the windows that the segment has got since the last call. */
    void readUpTo(Path segment, long fileBytes) throws IOException {
        if (Math.max(position, nextWindow()) >= fileBytes) {
            return;
        }
        try (SegmentReader reader = new SegmentReader(segment)) {
            boolean hasMore = true;
            while (hasMore && nextWindow() < fileBytes) {
                hasMore = readWindow(reader, nextWindow(), fileBytes);
            }
        }
    }

    /** Returns the position at which the first window begins that is not finished. */
    private long nextWindow() {
        long sinceWindow = (position - firstWindow) % strideBytes;
        return position - sinceWindow + (sinceWindow < WINDOW_BYTES ? 0 : strideBytes);
    }

    /** Counts the batches that begin in a window. Returns false if the segment ends in it. */
    private boolean readWindow(SegmentReader reader, long window, long fileBytes) throws IOException {
        long indexed = window > position ? reader.indexedUpTo(window) : 0;
        if (indexed > position) {
            position = indexed;
            nextOffset = UNKNOWN;
        }
        Set<Long> producers = new HashSet<>();
        while (position < window + WINDOW_BYTES) {
            Header batch = reader.at(position);
            if (batch == null || position + batch.bytes() > fileBytes) {
                return false;
            }
            isCompacted |= batch.baseOffset() > nextOffset;
            if (position >= window && mayBeFirst(batch) && producers.add(batch.producerId())) {
                counted++;
            }
            position += batch.bytes();
            nextOffset = batch.nextOffset();
        }
        return true;
    }

    private boolean mayBeFirst(Header batch) {
        int maxSequence = isCompacted ? OLD_SEQUENCE - 1 : 0;
        return batch.producerId() >= 0
                && batch.epoch() < OLD_EPOCH
                && batch.sequence() >= 0
                && batch.sequence() <= maxSequence;
    }
}
