package io.tollgate.kafka.pack;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongFunction;

/**
 * All entries of a log at one moment. No ID is in both parts.
 *
 * @param unpacked a copy, the least recently used first
 */
public record Frozen(List<PackedEntry> unpacked, PackedEntries packed) {
    public long count() {
        return unpacked.size() + packed.count();
    }

    /** Finds an entry by its producer ID, or gives null. */
    public LongFunction<PackedEntry> index() {
        List<PackedEntry> sorted = new ArrayList<>(unpacked);
        sorted.sort(PackedEntry.BY_ID);
        return producerId -> {
            PackedEntry key = new PackedEntry(producerId, (short) 0, 0, 0, 0, null);
            int index = Collections.binarySearch(sorted, key, PackedEntry.BY_ID);
            return index >= 0 ? sorted.get(index) : packed.find(producerId);
        };
    }
}
