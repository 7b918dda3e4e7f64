package io.tollgate.kafka.pack;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The producer epoch and the last offset of each entry of a log at one moment. It copies 18 bytes
 * for each unpacked entry, and shares the immutable packed ones. It is not thread-safe.
 *
 * <p>The files of the {@link EntryStore} may be closed at any time. So if the log has entries on
 * disk, a producer that is not in the copy is looked up in the log as it is now.
 */
public final class LastBatches {
    /**
     * A producer's epoch, and the offset of its last record.
     *
     * @param lastOffset {@link PackedEntry#NONE} if the producer's entry has no batch
     */
    public record LastBatch(short epoch, long lastOffset) {}

    private final PackedEntries packed;
    private final ProducerMap<?> map;
    private final Object logLock;
    private final long storedCount;
    private long[] ids;
    private short[] epochs;
    private long[] offsets;
    private int size;
    /**
     * Whether {@link #ids}, {@link #epochs} and {@link #offsets} are sorted by producer ID. Sorting
     * waits until the first lookup, so that it does not happen under the log's lock.
     */
    private boolean isSorted;

    LastBatches(ProducerMap<?> map, Object logLock) {
        this.map = map;
        this.logLock = logLock;
        packed = map.packed();
        storedCount = map.store().entries();
        int unpackedCount = map.unpackedCount();
        ids = new long[unpackedCount];
        epochs = new short[unpackedCount];
        offsets = new long[unpackedCount];
    }

    void add(PackedEntry unpacked) {
        ids[size] = unpacked.producerId();
        epochs[size] = unpacked.epoch();
        offsets[size] = unpacked.lastOffset();
        size++;
    }

    public long count() {
        return size + packed.count() + storedCount;
    }

    /** Returns this producer's epoch and last offset, or null if the log had no entry for it. */
    public LastBatch find(long producerId) {
        int index = indexOf(producerId);
        if (index >= 0) {
            return new LastBatch(epochs[index], offsets[index]);
        }
        PackedEntry entry = packed.find(producerId);
        if (entry == null && storedCount > 0) {
            synchronized (logLock) {
                entry = map.peek(producerId);
            }
        }
        return entry == null ? null : new LastBatch(entry.epoch(), entry.lastOffset());
    }

    /** Returns the producer IDs. Those on disk are read into the heap. */
    public LongStream producerIds() {
        LongStream ofPacked = packed.blocks().stream()
                .flatMap(block -> block.entries().stream())
                .mapToLong(PackedEntry::producerId);
        LongStream ofHeap = LongStream.concat(Arrays.stream(ids), ofPacked);
        if (storedCount == 0) {
            return ofHeap;
        }
        synchronized (logLock) {
            long[] current = map.keySet().stream().mapToLong(Long::longValue).toArray();
            return LongStream.concat(ofHeap, Arrays.stream(current)).distinct();
        }
    }

    private int indexOf(long producerId) {
        if (!isSorted) {
            sort();
        }
        return Arrays.binarySearch(ids, producerId);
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
