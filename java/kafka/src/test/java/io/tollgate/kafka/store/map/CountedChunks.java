package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Bounds;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.List;

/** Creates chunks, and counts how they are read. */
final class CountedChunks {
    /** The times that a whole chunk was decoded. */
    int decoded;

    int singleLookups;

    Chunk of(Block block) {
        return new Chunk(Bounds.of(block)) {
            @Override
            public List<PackedEntry> entries() {
                decoded++;
                return block.entries();
            }

            @Override
            public PackedEntry entryOf(long producerId) {
                singleLookups++;
                return block.entryOf(producerId);
            }

            @Override
            public List<Block> blocks() {
                return block.blocks();
            }

            @Override
            public long fileBytes() {
                return block.fileBytes();
            }
        };
    }
}
