package io.tollgate.kafka.store.file;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Writes the entries of several sources in the order of their producer IDs. It holds one {@link
 * Chunk} of each source at a time, and copies a block without decoding it if no other source has an
 * ID within its range.
 */
public final class SortedMerge {
    /** The number of entries below which a block is decoded, so that it can join its neighbours. */
    private static final int MIN_ENTRIES = BlockFormat.MAX_ENTRIES / 4;

    private SortedMerge() {}

    /** Merges sorted sources, of which no two have a live entry with the same producer ID. */
    public static void write(List<List<Chunk>> sources, PackedFileWriter out) throws IOException {
        PriorityQueue<Cursor> waiting = new PriorityQueue<>(Comparator.comparingLong(cursor -> cursor.id));
        for (List<Chunk> source : sources) {
            Cursor cursor = new Cursor(source);
            if (cursor.advance()) {
                waiting.add(cursor);
            }
        }
        while (!waiting.isEmpty()) {
            Cursor lowest = waiting.remove();
            long upToId = waiting.isEmpty() ? Long.MAX_VALUE : waiting.element().id;
            if (lowest.writeUpTo(upToId, out)) {
                waiting.add(lowest);
            }
        }
    }

    /** A position in one source: either at a block that is not decoded, or at an entry. */
    private static final class Cursor {
        private final Iterator<Chunk> chunks;
        private Iterator<Block> blocks = Collections.emptyIterator();
        private Iterator<PackedEntry> entries = Collections.emptyIterator();

        // One of these two is null.
        private Block block;
        private PackedEntry entry;

        /** The first producer ID of {@link #block}, or that of {@link #entry}. */
        private long id;

        Cursor(List<Chunk> source) {
            chunks = source.iterator();
        }

        /**
         * Writes the entries up to this ID, and returns false if the source has no further ones.
         */
        boolean writeUpTo(long lastId, PackedFileWriter out) throws IOException {
            while (id <= lastId) {
                if (entry != null) {
                    out.add(entry);
                } else if (block.lastId() < lastId && block.count() >= MIN_ENTRIES) {
                    out.add(block);
                } else {
                    entries = block.entries().iterator();
                }
                if (!advance()) {
                    return false;
                }
            }
            return true;
        }

        boolean advance() {
            if (entries.hasNext()) {
                block = null;
                entry = entries.next();
                id = entry.producerId();
                return true;
            }
            while (!blocks.hasNext()) {
                if (!chunks.hasNext()) {
                    return false;
                }
                blocks = chunks.next().blocks().iterator();
            }
            entry = null;
            block = blocks.next();
            id = block.firstId();
            return true;
        }
    }
}
