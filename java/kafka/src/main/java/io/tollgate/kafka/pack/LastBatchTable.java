package io.tollgate.kafka.pack;

import io.tollgate.kafka.pack.LastBatches.LastBatch;
import java.util.Arrays;

/**
 * The epochs and last offsets of a fixed number of producers, in 18 bytes each. Add all entries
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

    LastBatchTable(int entries) {
        ids = new long[entries];
        epochs = new short[entries];
        offsets = new long[entries];
    }

    void add(PackedEntry entry) {
        isSorted &= size == 0 || ids[size - 1] < entry.producerId();
        ids[size] = entry.producerId();
        epochs[size] = entry.epoch();
        offsets[size] = entry.lastOffset();
        size++;
    }

    /** Returns this producer's last batch, or null if the table lacks it. */
    LastBatch find(long producerId) {
        if (!isSorted) {
            sort();
        }
        int index = Arrays.binarySearch(ids, producerId);
        return index < 0 ? null : new LastBatch(epochs[index], offsets[index]);
    }

    /** Returns the producer IDs. The caller must not change the array. */
    long[] producerIds() {
        return ids;
    }

    private void sort() {
        long[] sortedIds = ids.clone();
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
