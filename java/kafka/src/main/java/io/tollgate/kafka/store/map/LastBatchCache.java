package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds producers' last batches in {@link Chunk}s, and keeps the recently used chunks decoded. A
 * chunk is immutable, so its copy never becomes wrong. Not thread-safe.
 *
 * <p>Kafka assigns ascending IDs, so the log cleaner asks for the producers of one chunk in a row.
 * With random IDs, it asks for another chunk each time, and decoding all of that would be wasted. So
 * a chunk is decoded only after a few lookups.
 */
final class LastBatchCache {
    /** The maximum number of entries in the cache. Decoded, they take 1.2 MB. */
    static final int MAX_ENTRIES = 65_536;

    /** The number of lookups in a chunk that decode a single entry, before the whole is decoded. */
    static final int SINGLE_LOOKUPS = 3;

    private static final class Slot {
        int lookups;
        /** The chunk's entries, or null if they are not decoded yet. */
        LastBatchTable table;
    }

    /** The chunks, the least recently used first. */
    private final Map<Chunk, Slot> slots = new LinkedHashMap<>(16, 0.75f, true);

    /** The sum of the chunks' {@linkplain #weightOf weights}. */
    private int weight;

    private long singleLookups;

    /** Returns the number of lookups so far that have decoded a single entry. */
    long singleLookups() {
        return singleLookups;
    }

    /** Returns this producer's last batch, or null if the chunk has no entry for it. */
    LastBatch find(Chunk chunk, long producerId) {
        Slot slot = slotOf(chunk);
        if (slot.table == null && slot.lookups++ < SINGLE_LOOKUPS) {
            singleLookups++;
            return LastBatch.of(chunk.entryOf(producerId));
        }
        if (slot.table == null) {
            List<PackedEntry> entries = chunk.entries();
            LastBatchTable table = new LastBatchTable(entries.size());
            entries.forEach(table::add);
            slot.table = table;
        }
        return slot.table.find(producerId);
    }

    private Slot slotOf(Chunk chunk) {
        Slot slot = slots.get(chunk);
        if (slot == null) {
            evictDownTo(MAX_ENTRIES - weightOf(chunk));
            slot = new Slot();
            slots.put(chunk, slot);
            weight += weightOf(chunk);
        }
        return slot;
    }

    private void evictDownTo(int maxWeight) {
        for (Iterator<Chunk> oldest = slots.keySet().iterator(); weight > maxWeight; ) {
            weight -= weightOf(oldest.next());
            oldest.remove();
        }
    }

    /** Returns the entries that a chunk counts for. A small one counts as a full block. */
    private static int weightOf(Chunk chunk) {
        return Math.max(chunk.count(), BlockFormat.MAX_ENTRIES);
    }
}
