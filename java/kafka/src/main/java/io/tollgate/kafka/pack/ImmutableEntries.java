package io.tollgate.kafka.pack;

import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * All entries of a log at one moment. No ID is in both parts.
 *
 * @param unpacked a copy, the least recently used first
 */
public record ImmutableEntries(List<PackedEntry> unpacked, PackedEntries packed) {
    public long count() {
        return unpacked.size() + packed.count();
    }

    /** A view, which decodes one block at a time. */
    Collection<PackedEntry> all() {
        return new AbstractCollection<>() {
            @Override
            public Iterator<PackedEntry> iterator() {
                Stream<PackedEntry> ofPacked = packed.blocks().stream().flatMap(block -> block.entries().stream());
                return Stream.concat(unpacked.stream(), ofPacked).iterator();
            }

            @Override
            public int size() {
                return Math.toIntExact(count());
            }
        };
    }
}
