package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The packed producer entries of one log that are in the heap, as an immutable list of {@link
 * Block}s that is sorted by producer ID. A block encodes up to 128 entries, and a {@link Page}
 * groups up to 128 blocks. A change returns a new list, which shares the unchanged blocks and pages
 * with this one.
 */
public final class PackedEntries {
    public static final PackedEntries EMPTY = new PackedEntries(List.of());

    /**
     * The maximum number of blocks in each {@link Range} of producer IDs into which a large removal
     * is split. Removing entries from that number of blocks takes about a millisecond.
     */
    private static final int BLOCKS_PER_RANGE = 16;

    /** A range of producer IDs. Both ends are inclusive. */
    public record Range(long firstId, long lastId) {}

    /** A change to a list. Its methods are called in ascending order of producer IDs. */
    private interface Edit {
        /** Whether this edit may change the page or block that covers these producer IDs. */
        boolean touches(long firstId, long lastId);

        /**
         * Applies the change to the {@code entries} of one block, and adds the entries that the
         * block should then have to {@code result}.
         *
         * @param lastId the highest ID that belongs in this block: one below the next block's first
         */
        void apply(List<PackedEntry> entries, long lastId, PagesBuilder result);

        /**
         * Returns a changed block if that needs no decoding. Otherwise it does nothing, and returns
         * null.
         *
         * @param lastId as for {@link #apply}
         */
        default Block tryApply(Block block, long lastId) {
            return null;
        }
    }

    private final List<Page> pages;
    private final long count;
    private final long heapBytes;
    /**
     * The highest producer ID in the list. Kafka assigns IDs in ascending order, so most new
     * producers are above it, and need no search.
     */
    private final long highestId;

    private PackedEntries(List<Page> pages) {
        long entries = 0;
        long bytes = 0;
        for (Page page : pages) {
            entries += page.count();
            bytes += page.heapBytes();
        }
        this.pages = pages;
        this.count = entries;
        this.heapBytes = bytes;
        this.highestId =
                pages.isEmpty() ? Long.MIN_VALUE : pages.get(pages.size() - 1).lastId();
    }

    public long count() {
        return count;
    }

    public boolean isEmpty() {
        return count == 0;
    }

    /** Returns the bytes of heap that the list takes, including its pages. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns all blocks in a new list, sorted by producer ID. */
    public List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        pages.forEach(page -> blocks.addAll(page.blocks()));
        return blocks;
    }

    /** Returns the blocks with the lowest IDs, until they take at least this many bytes of heap. */
    List<Block> lowest(long bytes) {
        List<Block> lowest = new ArrayList<>();
        long sum = 0;
        for (Page page : pages) {
            for (Block block : page.blocks()) {
                if (sum >= bytes) {
                    return lowest;
                }
                lowest.add(block);
                sum += block.heapBytes();
            }
        }
        return lowest;
    }

    public boolean contains(long producerId) {
        Block block = producerId > highestId ? null : blockOf(producerId);
        return block != null && block.indexOf(producerId) >= 0;
    }

    /** Returns this producer's entry, or null if the list has none. */
    public PackedEntry find(long producerId) {
        Block block = blockOf(producerId);
        return block == null ? null : block.entryOf(producerId);
    }

    /** Returns the only block that may have this producer's entry, or null if none may. */
    Block blockOf(long producerId) {
        Page page = floor(pages, Page::firstId, producerId);
        return page == null ? null : floor(page.blocks(), Block::firstId, producerId);
    }

    /** Returns the last item whose first ID is at most {@code producerId}, or null. */
    static <T> T floor(List<T> sorted, ToLongFunction<T> firstId, long producerId) {
        int low = 0;
        int high = sorted.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (firstId.applyAsLong(sorted.get(middle)) <= producerId) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? null : sorted.get(low - 1);
    }

    /**
     * Returns a list that also has these entries.
     *
     * @param added the entries, in any order. Each replaces an earlier entry with its producer ID
     * @throws IllegalArgumentException if an entry has an open transaction
     */
    public PackedEntries with(List<PackedEntry> added) {
        for (PackedEntry entry : added) {
            if (!entry.canBePacked()) {
                throw new IllegalArgumentException("an entry has an open transaction");
            }
        }
        List<PackedEntry> sorted = new ArrayList<>(added);
        sorted.sort(PackedEntry.BY_ID);
        return sorted.isEmpty() ? this : edit(new Merge(sorted));
    }

    /**
     * Returns a list that also has the entries of these blocks, like {@link #with}. Blocks are
     * appended without being decoded, as long as each has only IDs above all earlier ones.
     */
    public PackedEntries withBlocks(List<Block> added) {
        PagesBuilder result = new PagesBuilder();
        pages.forEach(result::add);
        Block last = blockOf(Long.MAX_VALUE);
        List<PackedEntry> others = new ArrayList<>();
        for (Block block : added) {
            if (others.isEmpty() && (last == null || block.firstId() > last.lastId())) {
                result.add(block);
                last = block;
            } else {
                others.addAll(block.entries());
            }
        }
        return new PackedEntries(result.build()).with(others);
    }

    /** Returns a list without the blocks that {@code shouldRemove} selects. Decodes no block. */
    PackedEntries withoutBlocks(Predicate<Block> shouldRemove) {
        PagesBuilder result = new PagesBuilder();
        for (Page page : pages) {
            if (page.blocks().stream().anyMatch(shouldRemove)) {
                page.blocks().stream().filter(shouldRemove.negate()).forEach(result::add);
            } else {
                result.add(page);
            }
        }
        return new PackedEntries(result.build());
    }

    /**
     * Returns a list without the entries that {@code shouldRemove} selects within this range of
     * producer IDs.
     *
     * @param shouldRemove called exactly once for each entry in the range
     */
    public PackedEntries without(Range range, Predicate<PackedEntry> shouldRemove) {
        return edit(new Removal(range, shouldRemove));
    }

    /** Returns a list without the entries of these producer IDs, which may come in any order. */
    PackedEntries without(Collection<Long> producerIds) {
        return producerIds.isEmpty() ? this : edit(new RemovalOfIds(new TreeSet<>(producerIds)));
    }

    /**
     * Returns ranges of producer IDs that together cover the blocks that pass the test {@code
     * matches}. Each range has only a few blocks, so that a caller who removes entries can release
     * its lock between two ranges.
     */
    public List<Range> ranges(Predicate<Block> matches) {
        List<Range> ranges = new ArrayList<>();
        int blocksInLast = BLOCKS_PER_RANGE;
        for (Page page : pages) {
            for (Block block : page.blocks()) {
                if (!matches.test(block)) {
                    blocksInLast = BLOCKS_PER_RANGE;
                } else if (blocksInLast == BLOCKS_PER_RANGE) {
                    ranges.add(new Range(block.firstId(), block.lastId()));
                    blocksInLast = 1;
                } else {
                    int last = ranges.size() - 1;
                    ranges.set(last, new Range(ranges.get(last).firstId(), block.lastId()));
                    blocksInLast++;
                }
            }
        }
        return ranges;
    }

    private PackedEntries edit(Edit edit) {
        PagesBuilder result = new PagesBuilder();
        if (pages.isEmpty()) {
            edit.apply(List.of(), Long.MAX_VALUE, result);
        }
        for (int i = 0; i < pages.size(); i++) {
            Page page = pages.get(i);
            long lastId = i + 1 < pages.size() ? pages.get(i + 1).firstId() - 1 : Long.MAX_VALUE;
            if (edit.touches(page.firstId(), lastId)) {
                edit(edit, page.blocks(), lastId, result);
            } else {
                result.add(page);
            }
        }
        return new PackedEntries(result.build());
    }

    private static void edit(Edit edit, List<Block> blocks, long lastIdOfPage, PagesBuilder result) {
        for (int i = 0; i < blocks.size(); i++) {
            Block block = blocks.get(i);
            long lastId = i + 1 < blocks.size() ? blocks.get(i + 1).firstId() - 1 : lastIdOfPage;
            Block edited = edit.touches(block.firstId(), lastId) ? edit.tryApply(block, lastId) : block;
            if (edited != null) {
                result.add(edited);
            } else {
                edit.apply(block.entries(), lastId, result);
            }
        }
    }

    private static final class Merge implements Edit {
        /** The most entries that are inserted into a block one by one. More are faster together. */
        private static final int MAX_INSERTS = 3;

        private final List<PackedEntry> added;
        private int next;

        Merge(List<PackedEntry> sorted) {
            added = sorted;
        }

        @Override
        public boolean touches(long firstId, long lastId) {
            return hasNextUpTo(lastId);
        }

        @Override
        public void apply(List<PackedEntry> entries, long lastId, PagesBuilder result) {
            for (PackedEntry entry : entries) {
                long id = entry.producerId();
                addUpTo(id, result);
                boolean isReplaced = next > 0 && added.get(next - 1).producerId() == id;
                if (!isReplaced) {
                    result.add(entry);
                }
            }
            addUpTo(lastId, result);
        }

        /** Inserts a few new producers. With random IDs, most blocks get only one at a time. */
        @Override
        public Block tryApply(Block block, long lastId) {
            int end = next;
            while (end < added.size() && added.get(end).producerId() <= lastId) {
                end++;
                if (end - next > MAX_INSERTS) {
                    return null;
                }
            }
            Block edited = block;
            for (int i = next; i < end && edited != null; i++) {
                edited = edited.with(added.get(i));
            }
            if (edited != null) {
                next = end;
            }
            return edited;
        }

        private void addUpTo(long lastId, PagesBuilder result) {
            while (hasNextUpTo(lastId)) {
                PackedEntry entry = added.get(next++);
                boolean isReplaced = hasNextUpTo(entry.producerId());
                if (!isReplaced) {
                    result.add(entry);
                }
            }
        }

        private boolean hasNextUpTo(long lastId) {
            return next < added.size() && added.get(next).producerId() <= lastId;
        }
    }

    private record Removal(Range range, Predicate<PackedEntry> shouldRemove) implements Edit {
        @Override
        public boolean touches(long firstId, long lastId) {
            return firstId <= range.lastId && lastId >= range.firstId;
        }

        @Override
        public void apply(List<PackedEntry> entries, long lastId, PagesBuilder result) {
            for (PackedEntry entry : entries) {
                if (!touches(entry.producerId(), entry.producerId()) || !shouldRemove.test(entry)) {
                    result.add(entry);
                }
            }
        }
    }

    private record RemovalOfIds(NavigableSet<Long> ids) implements Edit {
        @Override
        public boolean touches(long firstId, long lastId) {
            return !ids.subSet(firstId, true, lastId, true).isEmpty();
        }

        @Override
        public void apply(List<PackedEntry> entries, long lastId, PagesBuilder result) {
            entries.stream().filter(entry -> !ids.contains(entry.producerId())).forEach(result::add);
        }
    }
}
