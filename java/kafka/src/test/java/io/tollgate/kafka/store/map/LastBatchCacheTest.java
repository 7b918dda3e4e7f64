package io.tollgate.kafka.store.map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.BlockFormat;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LastBatchCacheTest {
    private static final int SIZE = BlockFormat.MAX_ENTRIES;
    private static final int CHUNKS_IN_CACHE = LastBatchCache.MAX_ENTRIES / SIZE;

    private final LastBatchCache cache = new LastBatchCache();
    private final CountedChunks counted = new CountedChunks();

    private List<Chunk> chunks(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> counted.of(new Block(Entries.nonTransactionalOnes((long) i * SIZE, SIZE))))
                .toList();
    }

    /** Asks each chunk in turn for its first producer, then each for its second, and so on. */
    private void askInTurns(List<Chunk> chunks) {
        for (int index = 0; index < SIZE; index++) {
            for (Chunk chunk : chunks) {
                long id = chunk.firstId() + index;
                assertEquals(new LastBatch((short) 0, id), cache.find(chunk, id));
            }
        }
    }

    @Test
    void each_range_of_ascending_ids_is_decoded_once() {
        askInTurns(chunks(CHUNKS_IN_CACHE));
        assertEquals(CHUNKS_IN_CACHE, counted.decoded);
        assertEquals(CHUNKS_IN_CACHE * LastBatchCache.SINGLE_LOOKUPS, counted.singleLookups);
    }

    @Test
    void scattered_lookups_decode_no_chunk() {
        askInTurns(chunks(CHUNKS_IN_CACHE + 1));
        assertEquals(0, counted.decoded);
    }

    @Test
    void it_forgets_the_oldest_chunk_when_it_is_full() {
        List<Chunk> chunks = chunks(CHUNKS_IN_CACHE + 1);
        chunks.forEach(chunk -> askInTurns(List.of(chunk)));
        askInTurns(chunks.subList(1, chunks.size()));
        assertEquals(chunks.size(), counted.decoded);
        askInTurns(chunks.subList(0, 1));
        assertEquals(chunks.size() + 1, counted.decoded);
    }

    @Test
    void a_gap_in_a_chunk_has_no_last_batch() {
        Chunk chunk = new Block(List.of(Entries.committed(1, 5), Entries.nonTransactional(3, 7)));
        for (int lookup = 0; lookup <= LastBatchCache.SINGLE_LOOKUPS; lookup++) {
            assertNull(cache.find(chunk, 2));
            assertEquals(new LastBatch((short) 1, PackedEntry.NONE), cache.find(chunk, 1));
        }
    }
}
