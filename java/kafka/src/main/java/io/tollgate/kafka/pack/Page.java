package io.tollgate.kafka.pack;

import java.util.List;
import java.util.function.Predicate;

/**
 * An immutable group of up to {@value #MAX_BLOCKS} neighbouring {@link Block}s, with their totals
 * and bounds. A change to {@link PackedEntries} copies only the pages that it affects and the list
 * of pages, and not a list of all blocks.
 *
 * @param count the number of entries in the blocks
 * @param heapBytes the bytes of heap that the page and its blocks take
 */
record Page(
        List<Block> blocks,
        long firstId,
        long count,
        long heapBytes,
        long oldestTimeMs,
        long newestTimeMs,
        long lowestNonTransactionalRank,
        long lowestTransactionalRank)
        implements Summary {
    static final int MAX_BLOCKS = 128;

    /**
     * The bytes of heap that a page takes beside its blocks: this object, its list and its slot in
     * the list of pages, without compressed pointers.
     */
    private static final int OVERHEAD_BYTES = 80 + 32 + 16 + 8;

    static Page of(List<Block> blocks) {
        long count = 0;
        long heapBytes = OVERHEAD_BYTES;
        long oldestTimeMs = Long.MAX_VALUE;
        long newestTimeMs = Long.MIN_VALUE;
        long nonTransactionalRank = Long.MAX_VALUE;
        long transactionalRank = Long.MAX_VALUE;
        for (Block block : blocks) {
            count += block.count();
            heapBytes += block.heapBytes();
            oldestTimeMs = Math.min(oldestTimeMs, block.oldestTimeMs());
            newestTimeMs = Math.max(newestTimeMs, block.newestTimeMs());
            nonTransactionalRank = Math.min(nonTransactionalRank, block.lowestNonTransactionalRank);
            transactionalRank = Math.min(transactionalRank, block.lowestTransactionalRank);
        }
        return new Page(
                List.copyOf(blocks),
                blocks.get(0).firstId(),
                count,
                heapBytes,
                oldestTimeMs,
                newestTimeMs,
                nonTransactionalRank,
                transactionalRank);
    }

    /**
     * Returns an upper bound on the bytes of heap taken by those blocks that pass the test {@code
     * matches}, plus the page's own overhead. If the first and the last block pass, this method
     * counts all blocks, which saves testing each of them.
     */
    long maxBytesWith(Predicate<Summary> matches) {
        if (matches.test(blocks.get(0)) && matches.test(blocks.get(blocks.size() - 1))) {
            return heapBytes;
        }
        return OVERHEAD_BYTES
                + blocks.stream().filter(matches).mapToLong(Block::heapBytes).sum();
    }

    long lastId() {
        return blocks.get(blocks.size() - 1).lastId();
    }

    @Override
    public boolean hasNonTransactionalUpTo(long rank) {
        return lowestNonTransactionalRank <= rank;
    }

    @Override
    public boolean hasTransactionalUpTo(long rank) {
        return lowestTransactionalRank <= rank;
    }
}
