package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The epochs and last offsets of up to a fixed number of producers, in 18 bytes each. Add all entries
 * before the first lookup. Not thread-safe.
 */
final class LastBatchTable {
    private long[] ids;
    private short[] epochs;
    private long[] offsets;
    private int size;

    /**
     * Whether the arrays are sorted by producer ID. Sorting waits until the first lookup, so that it
     * does not happen under the log's lock.
     */
    private boolean isSorted = true;

    LastBatchTable(int capacity) {
        ids = new long[capacity];
        epochs = new short[capacity];
        offsets = new long[capacity];
    }

    void add(PackedEntry entry) {
        isSorted &= size == 0 || ids[size - 1] < entry.producerId();
        ids[size] = entry.producerId();
        epochs[size] = entry.epoch();
        offsets[size] = entry.lastOffset();
        size++;
    }

    int size() {
        return size;
    }

    /** Returns the highest last offset. The table must not be empty. */
    long highestOffset() {
        return Arrays.stream(offsets, 0, size).max().orElseThrow();
    }

    /** Removes the producers whose last offset is this one or higher. */
    void removeFrom(long offset) {
        int kept = 0;
        for (int i = 0; i < size; i++) {
            if (offsets[i] < offset) {
                ids[kept] = ids[i];
                epochs[kept] = epochs[i];
                offsets[kept] = offsets[i];
                kept++;
            }
        }
        size = kept;
    }

    /** Returns this producer's last batch, or null if the table lacks it. */
    LastBatch find(long producerId) {
        if (!isSorted) {
            sort();
        }
        int index = Arrays.binarySearch(ids, 0, size, producerId);
        return index < 0 ? null : new LastBatch(epochs[index], offsets[index]);
    }

    LongStream producerIds() {
        return Arrays.stream(ids, 0, size);
    }

    private void sort() {
        long[] sortedIds = Arrays.copyOf(ids, size);
        Arrays.sort(sortedIds);
        short[] sortedEpochs = new short[size];
        long[] sortedOffsets = new long[size];
        for (int i = 0; i < size; i++) {
            int index = Arrays.binarySearch(sortedIds, ids[i]);
            sortedEpochs[index] = epochs[i];
            sortedOffsets[index] = offsets[i];
        }
        ids = sortedIds;
        epochs = sortedEpochs;
        offsets = sortedOffsets;
        isSorted = true;
    }
}
