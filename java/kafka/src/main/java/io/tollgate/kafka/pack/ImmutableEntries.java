package io.tollgate.kafka.pack;

import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/**
 * An immutable copy of all producer entries of a log. Each producer is either among the unpacked
 * entries or among the packed ones.
 *
 * @param unpacked copies of the entries that are not packed, least recently used first
 * @param packed the packed entries, which are immutable and so need no copy
 */
public record ImmutableEntries(List<PackedEntry> unpacked, PackedEntries packed) {
    public long count() {
        return unpacked.size() + packed.count();
    }

    /** Returns a view of all entries, the unpacked ones first. It decodes one block at a time. */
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
