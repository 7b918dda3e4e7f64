package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Answers the log cleaner's lookups in an immutable copy of a log's packed entries. Not thread-safe.
 *
 * <p>With ascending producer IDs, the {@link LastBatchCache} has nearly all answers. With random
 * IDs, the lookups are <i>scattered</i>: each needs another {@link Chunk}. But the cleaner asks in
 * the order of the batches' offsets. So one <i>scan</i> of all chunks collects its next answers: the
 * entries whose last offsets come next. Those are the <i>window</i>. It is only a cache, and a
 * producer that it lacks is looked up in the chunks.
 */
final class PackedLastBatches {
    /** The maximum entries of a window. They take 0.9 % of the heap, and twice that in a sort. */
    static final int MAX_WINDOW_ENTRIES =
            (int) Math.min(1 << 24, Runtime.getRuntime().maxMemory() / 2_048);

    /** The number of entries that a scan reads in the time of one scattered lookup. */
    static final int SCANNED_PER_LOOKUP = 64;

    /** The number of lookups outside the window that are judged together as scattered or not. */
    static final int SAMPLE_SIZE = 1_024;

    private final ImmutableEntries entries;
    private final LastBatchCache cache = new LastBatchCache();
    private final int windowCapacity;

    private LastBatchTable window = new LastBatchTable(0);
    private long lookupsSinceScan;
    private long sampled;
    private long singleLookupsBeforeSample;

    /** Creates a view of these entries, of which none may be unpacked. */
    PackedLastBatches(ImmutableEntries entries, int maxWindowEntries) {
        this.entries = entries;
        windowCapacity = (int) Math.min(entries.count(), maxWindowEntries);
    }

    long count() {
        return entries.count();
    }

    boolean isOnDisk() {
        return !entries.stored().isEmpty();
    }

    /** Whether a file of the store is closed, so that a lookup may fail. */
    boolean hasClosedFile() {
        return entries.stored().stream().flatMap(List::stream).anyMatch(Chunk::isClosed);
    }

    LongStream producerIds() {
        return entries.chunks().stream()
                .flatMap(chunk -> chunk.entries().stream())
                .mapToLong(PackedEntry::producerId);
    }

    /** Returns this producer's last batch, or null if it has no packed entry. */
    LastBatch find(long producerId) {
        lookupsSinceScan++;
        LastBatch batch = window.find(producerId);
        if (batch != null) {
            return batch;
        }
        batch = findInChunks(producerId);
        sampled++;
        if (sampled >= SAMPLE_SIZE && batch != null && batch.lastOffset() >= 0) {
            endSample(batch.lastOffset());
        }
        return batch;
    }

    private LastBatch findInChunks(long producerId) {
        LastBatch batch = findIn(entries.packed().blockOf(producerId), producerId);
        // The oldest run is the largest, and so the most likely one to have the entry.
        for (int run = 0; batch == null && run < entries.stored().size(); run++) {
            batch = findIn(PackedEntries.floor(entries.stored().get(run), Chunk::firstId, producerId), producerId);
        }
        return batch;
    }

    /** Returns this producer's last batch in a chunk, or null. The chunk may be null. */
    private LastBatch findIn(Chunk chunk, long producerId) {
        return chunk == null || producerId > chunk.lastId() ? null : cache.find(chunk, producerId);
    }

    /**
     * Scans from this offset if the sampled lookups were scattered. Scans must not cost more than
     * they can spare, so enough lookups must lie between two, and fit into a half-full window.
     */
    private void endSample(long offset) {
        boolean isScattered = cache.singleLookups() - singleLookupsBeforeSample > sampled / 2;
        sampled = 0;
        singleLookupsBeforeSample = cache.singleLookups();
        long lookupsPerScan = count() / SCANNED_PER_LOOKUP;
        if (isScattered && lookupsSinceScan >= lookupsPerScan && windowCapacity / 2 >= lookupsPerScan) {
            lookupsSinceScan = 0;
            scan(offset);
        }
    }

    /** Fills the window with the entries that have the lowest last offsets from this one on. */
    private void scan(long firstOffset) {
        // The old window must not take heap beside the new one.
        window = new LastBatchTable(0);
        LastBatchTable next = new LastBatchTable(windowCapacity);
        long endOffset = Long.MAX_VALUE;
        for (Chunk chunk : entries.chunks()) {
            for (PackedEntry entry : chunk.entries()) {
                if (next.size() == windowCapacity) {
                    endOffset = firstOffset + (next.highestOffset() - firstOffset) / 2;
                    next.removeFrom(endOffset);
                }
                if (entry.lastOffset() >= firstOffset && entry.lastOffset() < endOffset) {
                    next.add(entry);
                }
            }
        }
        window = next;
    }
}
