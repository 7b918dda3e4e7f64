package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Builds the pages of a new {@link PackedEntries} from entries, {@link Block}s and {@link Page}s,
 * which the caller adds in ascending order of producer IDs. It reuses unchanged pages and blocks. A
 * block or page that has become small is merged with the next one, so that removals do not fragment
 * the result.
 */
final class PagesBuilder {
    /** The number of entries below which a new block is merged with the next block. */
    private static final int MIN_ENTRIES = BlockFormat.MAX_ENTRIES / 4;
    /** The number of blocks below which a new page is merged with the next page. */
    private static final int MIN_BLOCKS = Page.MAX_BLOCKS / 4;

    private final List<Page> pages = new ArrayList<>();
    /** The finished blocks that are not yet in a page. */
    private final List<Block> blocks = new ArrayList<>();
    /** The added entries that are not yet encoded in a block. */
    private final List<PackedEntry> entries = new ArrayList<>();

    void add(Page page) {
        if (entries.size() >= MIN_ENTRIES) {
            closeBlocks();
        }
        if (entries.isEmpty() && (blocks.isEmpty() || blocks.size() >= MIN_BLOCKS)) {
            closePages();
            pages.add(page);
        } else {
            page.blocks().forEach(this::add);
        }
    }

    void add(Block block) {
        if (entries.isEmpty() || entries.size() >= MIN_ENTRIES) {
            closeBlocks();
            blocks.add(block);
        } else {
            block.entries().forEach(this::add);
        }
    }

    void add(PackedEntry entry) {
        entries.add(entry);
        if (entries.size() == 2 * BlockFormat.MAX_ENTRIES) {
            closeFullBlock();
        }
    }

    List<Page> build() {
        // New IDs are mostly the highest, so only the last block will grow. Fill the one before it.
        if (entries.size() > BlockFormat.MAX_ENTRIES) {
            closeFullBlock();
        }
        closeBlocks();
        closePages();
        return List.copyOf(pages);
    }

    private void closeFullBlock() {
        List<PackedEntry> full = entries.subList(0, BlockFormat.MAX_ENTRIES);
        blocks.add(new Block(full));
        full.clear();
    }

    private void closeBlocks() {
        if (!entries.isEmpty()) {
            splitEvenly(entries, BlockFormat.MAX_ENTRIES, part -> blocks.add(new Block(part)));
        }
    }

    private void closePages() {
        if (!blocks.isEmpty()) {
            splitEvenly(blocks, Page.MAX_BLOCKS, part -> pages.add(Page.of(part)));
        }
    }

    /**
     * Splits the items evenly into the fewest parts of at most {@code maxSize}, passes each part to
     * the consumer, and clears the list.
     */
    private static <T> void splitEvenly(List<T> items, int maxSize, Consumer<List<T>> parts) {
        long size = items.size();
        long count = (size + maxSize - 1) / maxSize;
        for (long part = 0; part < count; part++) {
            parts.accept(items.subList((int) (size * part / count), (int) (size * (part + 1) / count)));
        }
        items.clear();
    }
}
