package io.tollgate.kafka.pack;

import java.util.Arrays;
import java.util.List;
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
        static LastBatch of(PackedEntry entry) {
            return entry == null ? null : new LastBatch(entry.epoch(), entry.lastOffset());
        }
    }

    /**
     * A log's entries at one moment. Each producer is in one of the three parts.
     *
     * @param stored the extents of each run of the store
     */
    record Copy(LastBatchTable unpacked, PackedEntries packed, List<List<Chunk>> stored, long storedCount) {}

    private final ProducerMap<?> map;
    private final Object logLock;
    private final LastBatchCache cache = new LastBatchCache();
    private Copy copy;

    /** Copies the entries of a map. The caller must hold the log's lock. */
    LastBatches(ProducerMap<?> map, Object logLock) {
        this.map = map;
        this.logLock = logLock;
        copy = map.copyLastBatches();
    }

    public long count() {
        return copy.unpacked.producerIds().length + copy.packed.count() + copy.storedCount;
    }

    /** Returns this producer's epoch and last offset, or null if the log had no entry for it. */
    public LastBatch find(long producerId) {
        LastBatch batch = copy.unpacked.find(producerId);
        if (batch == null) {
            batch = findIn(copy.packed.blockOf(producerId), producerId);
        }
        // The oldest run is the largest, and so the most likely one to have the entry.
        for (int run = 0; batch == null && run < copy.stored.size(); run++) {
            Chunk extent = PackedEntries.floor(copy.stored.get(run), Chunk::firstId, producerId);
            try {
                batch = findIn(extent, producerId);
            } catch (RuntimeException e) {
                if (!extent.isClosed()) {
                    throw e;
                }
                return findInNewCopy(producerId);
            }
        }
        return batch;
    }

    /** Returns this producer's last batch in a chunk, or null. The chunk may be null. */
    private LastBatch findIn(Chunk chunk, long producerId) {
        return chunk == null || producerId > chunk.lastId() ? null : cache.find(chunk, producerId);
    }

    private LastBatch findInNewCopy(long producerId) {
        synchronized (logLock) {
            copy = map.copyLastBatches();
            // Only the lock keeps the new copy's files open.
            return LastBatch.of(map.peek(producerId));
        }
    }

    /** Returns the producer IDs. Those on disk are read into the heap. */
    public LongStream producerIds() {
        if (copy.storedCount > 0) {
            synchronized (logLock) {
                copy = map.copyLastBatches();
                return Arrays.stream(
                        map.keySet().stream().mapToLong(Long::longValue).toArray());
            }
        }
        LongStream ofPacked = copy.packed.blocks().stream()
                .flatMap(block -> block.entries().stream())
                .mapToLong(PackedEntry::producerId);
        return LongStream.concat(Arrays.stream(copy.unpacked.producerIds()), ofPacked);
    }
}
