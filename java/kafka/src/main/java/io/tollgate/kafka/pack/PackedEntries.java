package io.tollgate.kafka.pack;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The packed entries of one log: a run of blocks that is sorted by producer ID. It never changes.
 * A change returns a new run, and encodes only the blocks that it touches.
 */
public final class PackedEntries {
    public static final PackedEntries EMPTY = new PackedEntries(List.of());

    /** A range has so many blocks that a removal from it takes about a millisecond. */
    private static final int BLOCKS_PER_RANGE = 16;

    /** Producer IDs, with both ends. */
    public record Range(long firstId, long lastId) {}

    /** A change. It is asked in the order of the IDs. */
    private interface Edit {
        boolean touches(long firstId, long lastId);

        /** @param entries those of one block, which answers for all IDs up to {@code lastId} */
        void apply(List<PackedEntry> entries, long lastId, RunBuilder result);
    }

    private final List<Page> pages;
    private final long count;
    private final long heapBytes;
    /** Kafka hands IDs out in a row, so most new producers are above it, and need no search. */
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

    /** What the run takes in the heap, with its index. */
    public long heapBytes() {
        return heapBytes;
    }

    /** At least what the matching blocks take, with their index. */
    public long maxBytesWith(Predicate<Summary> matches) {
        return pages.stream()
                .filter(matches)
                .mapToLong(page -> page.maxBytesWith(matches))
                .sum();
    }

    /** A new list, in the order of the IDs. */
    public List<Block> blocks() {
        List<Block> blocks = new ArrayList<>();
        pages.forEach(page -> blocks.addAll(page.blocks()));
        return blocks;
    }

    public Stream<Block> blocksWith(Predicate<Summary> matches) {
        return pages.stream()
                .filter(matches)
                .flatMap(page -> page.blocks().stream().filter(matches));
    }

    /** The entry that expires last, or null. Of several, it is the one with the highest ID. */
    public PackedEntry newest() {
        return newest(pages, Page::newestTimeMs)
                .flatMap(page -> newest(page.blocks(), Block::newestTimeMs))
                .flatMap(block -> newest(block.entries(), entry -> Block.forExpiry(entry.lastTimeMs())))
                .orElse(null);
    }

    private static <T> Optional<T> newest(List<T> items, ToLongFunction<T> timeMs) {
        return items.stream().reduce((one, next) -> timeMs.applyAsLong(next) >= timeMs.applyAsLong(one) ? next : one);
    }

    public boolean contains(long producerId) {
        Block block = producerId > highestId ? null : blockOf(producerId);
        return block != null && block.indexOf(producerId) >= 0;
    }

    /** @return null if the run does not have the ID */
    public PackedEntry find(long producerId) {
        Block block = blockOf(producerId);
        int index = block == null ? -1 : block.indexOf(producerId);
        return index < 0 ? null : block.entries().get(index);
    }

    private Block blockOf(long producerId) {
        Page page = floor(pages, Page::firstId, producerId);
        return page == null ? null : floor(page.blocks(), Block::firstId, producerId);
    }

    /** The last item that begins at or before the ID, or null. */
    private static <T> T floor(List<T> sorted, ToLongFunction<T> firstId, long producerId) {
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
     * @param added in any order. Each replaces an earlier entry with the same ID
     * @throws IllegalArgumentException if one of them cannot be packed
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

    /** As {@link #with}. Blocks that follow the last one are taken as they are. */
    PackedEntries withBlocks(List<Block> added) {
        RunBuilder result = new RunBuilder();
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

    /** Decodes no block. */
    PackedEntries withoutBlocks(Predicate<Block> shouldRemove) {
        RunBuilder result = new RunBuilder();
        for (Page page : pages) {
            if (page.blocks().stream().anyMatch(shouldRemove)) {
                page.blocks().stream().filter(shouldRemove.negate()).forEach(result::add);
            } else {
                result.add(page);
            }
        }
        return new PackedEntries(result.build());
    }

    /** @param goes is asked once for each entry in the range */
    public PackedEntries without(Range range, Predicate<PackedEntry> shouldRemove) {
        return edit(new Removal(range, shouldRemove));
    }

    /** @param producerIds in any order */
    PackedEntries without(Collection<Long> producerIds) {
        return producerIds.isEmpty() ? this : edit(new RemovalOfIds(new TreeSet<>(producerIds)));
    }

    /** Short ranges that together cover the matching blocks, so that a removal can pause. */
    public List<Range> ranges(Predicate<Block> matches) {
        return ranges(page -> true, matches);
    }

    /** The same, but it skips each page that does not match. */
    public List<Range> rangesWith(Predicate<Summary> matches) {
        return ranges(matches, matches);
    }

    private List<Range> ranges(Predicate<Summary> mayMatch, Predicate<? super Block> matches) {
        List<Range> ranges = new ArrayList<>();
        int blocksInLast = BLOCKS_PER_RANGE;
        for (Page page : pages) {
            if (!mayMatch.test(page)) {
                blocksInLast = BLOCKS_PER_RANGE;
                continue;
            }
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
        RunBuilder result = new RunBuilder();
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

    private static void edit(Edit edit, List<Block> blocks, long lastIdOfPage, RunBuilder result) {
        for (int i = 0; i < blocks.size(); i++) {
            Block block = blocks.get(i);
            long lastId = i + 1 < blocks.size() ? blocks.get(i + 1).firstId() - 1 : lastIdOfPage;
            if (edit.touches(block.firstId(), lastId)) {
                edit.apply(block.entries(), lastId, result);
            } else {
                result.add(block);
            }
        }
    }

    private static final class Merge implements Edit {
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
        public void apply(List<PackedEntry> entries, long lastId, RunBuilder result) {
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

        private void addUpTo(long lastId, RunBuilder result) {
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
        public void apply(List<PackedEntry> entries, long lastId, RunBuilder result) {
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
        public void apply(List<PackedEntry> entries, long lastId, RunBuilder result) {
            entries.stream().filter(entry -> !ids.contains(entry.producerId())).forEach(result::add);
        }
    }
}
