package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.run.EntryStore;
import java.util.stream.LongStream;

/**
 * The producer epoch and the last offset of each entry of a log at one moment. It copies 18 bytes
 * for each unpacked entry, and shares the immutable packed ones. So a lookup needs no lock, even if
 * it reads the disk. It is not thread-safe.
 *
 * <p>A merge, an expiry or a truncation may close a file of the {@link EntryStore} at any time. A
 * lookup that needs such a file takes a new copy, and further answers are those of that moment.
 */
public final class LastBatches {
    /**
     * A producer's epoch, and the offset of its last record.
     *
     * @param lastOffset {@link PackedEntry#NONE} if the producer's entry has no batch
     */
    public record LastBatch(short epoch, long lastOffset) {
        /** Returns the last batch of an entry, and null for null. */
        public static LastBatch of(PackedEntry entry) {
            return entry == null ? null : new LastBatch(entry.epoch(), entry.lastOffset());
        }
    }

    private final ProducerMap<?> map;
    private final Object logLock;

    // The copy. Each producer is in one of these two.
    private LastBatchTable unpacked;
    private PackedLastBatches packed;

    /** Copies the entries of a map. The caller must hold the log's lock. */
    LastBatches(ProducerMap<?> map, Object logLock) {
        this.map = map;
        this.logLock = logLock;
        copy();
    }

    private void copy() {
        // Tiered storage clears the map without the log's lock.
        synchronized (map) {
            LastBatchTable ofUnpacked = map.unpackedLastBatches();
            packed = new PackedLastBatches(map.packedOnes(), PackedLastBatches.MAX_WINDOW_ENTRIES);
            unpacked = ofUnpacked;
        }
    }

    public long count() {
        return unpacked.size() + packed.count();
    }

    /** Returns this producer's epoch and last offset, or null if the log had no entry for it. */
    public LastBatch find(long producerId) {
        LastBatch batch = unpacked.find(producerId);
        try {
            return batch != null ? batch : packed.find(producerId);
        } catch (RuntimeException e) {
            if (!packed.hasClosedFile()) {
                throw e;
            }
            synchronized (logLock) {
                copy();
                // Only the lock keeps the new copy's files open.
                return LastBatch.of(map.peek(producerId));
            }
        }
    }

    /** Returns the producer IDs. If some are on disk, it takes a new copy, and reads them all. */
    public LongStream producerIds() {
        if (!packed.isOnDisk()) {
            return LongStream.concat(unpacked.producerIds(), packed.producerIds());
        }
        synchronized (logLock) {
            copy();
            return LongStream.of(LongStream.concat(unpacked.producerIds(), packed.producerIds())
                    .toArray());
        }
    }
}
