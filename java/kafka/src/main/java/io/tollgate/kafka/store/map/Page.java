package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Block;
import java.util.List;

/**
 * An immutable group of up to {@value #MAX_BLOCKS} neighbouring {@link Block}s, with their totals.
 * A change to {@link PackedEntries} copies only the pages that it affects and the list of pages,
 * and not a list of all blocks.
 *
 * @param count the number of entries in the blocks
 * @param heapBytes the bytes of heap that the page and its blocks take
 */
record Page(List<Block> blocks, long firstId, long count, long heapBytes) {
    static final int MAX_BLOCKS = 128;

    /**
     * The bytes of heap that a page takes beside its blocks: this object, its list and its slot in
     * the list of pages, without compressed pointers.
     */
    private static final int OVERHEAD_BYTES = 48 + 32 + 16 + 8;

    static Page of(List<Block> blocks) {
        long count = 0;
        long heapBytes = OVERHEAD_BYTES;
        for (Block block : blocks) {
            count += block.count();
            heapBytes += block.heapBytes();
        }
        return new Page(List.copyOf(blocks), blocks.get(0).firstId(), count, heapBytes);
    }

    long lastId() {
        return blocks.get(blocks.size() - 1).lastId();
    }
}
