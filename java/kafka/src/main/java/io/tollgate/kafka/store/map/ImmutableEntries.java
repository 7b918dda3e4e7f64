package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.run.EntryStore;
import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * An immutable copy of all producer entries of a log. Each producer is in one of the three parts.
 *
 * @param unpacked copies of the entries that are not packed, least recently used first
 * @param packed the packed entries in the heap, which are immutable and so need no copy
 * @param stored the extents of each run of the {@link EntryStore}. They are readable only while the
 *     log's lock is held
 * @param storedCount the number of live entries in those extents
 */
public record ImmutableEntries(
        List<PackedEntry> unpacked, PackedEntries packed, List<List<Chunk>> stored, long storedCount) {
    public long count() {
        return unpacked.size() + packed.count() + storedCount;
    }

    /** Returns the number of entries that pass the filter. It decodes one chunk at a time. */
    public long count(Predicate<PackedEntry> filter) {
        long ofPacked = chunks().stream()
                .mapToLong(chunk -> chunk.entries().stream().filter(filter).count())
                .sum();
        return ofPacked + unpacked.stream().filter(filter).count();
    }

    /** Returns the chunks of all packed entries in a new list: those on disk, then the others. */
    public List<Chunk> chunks() {
        List<Chunk> chunks = new ArrayList<>();
        stored.forEach(chunks::addAll);
        chunks.addAll(packed.blocks());
        return chunks;
    }

    /** Returns a view of all entries, the unpacked ones first. It decodes one chunk at a time. */
    public Collection<PackedEntry> all() {
        return new AbstractCollection<>() {
            @Override
            public Iterator<PackedEntry> iterator() {
                Stream<PackedEntry> ofPacked = chunks().stream().flatMap(chunk -> chunk.entries().stream());
                return Stream.concat(unpacked.stream(), ofPacked).iterator();
            }

            @Override
            public int size() {
                return Math.toIntExact(count());
            }
        };
    }
}
