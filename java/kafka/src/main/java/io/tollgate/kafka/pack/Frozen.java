package io.tollgate.kafka.pack;

import java.util.List;

/**
 * All entries of a log at one moment. No ID is in both parts.
 *
 * @param unpacked a copy, the least recently used first
 */
public record Frozen(List<PackedEntry> unpacked, PackedEntries packed) {
    public long count() {
        return unpacked.size() + packed.count();
    }
}
