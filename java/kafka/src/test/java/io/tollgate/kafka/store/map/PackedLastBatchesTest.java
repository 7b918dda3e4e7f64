package io.tollgate.kafka.store.map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedLastBatchesTest {
    /** Far more entries than the cache of decoded chunks takes. */
    private static final int ENTRIES = 3 * LastBatchCache.MAX_ENTRIES;

    private static final int WINDOW = ENTRIES / 4;

    private final Random random = new Random(1);
    private final CountedChunks counted = new CountedChunks();
    private int chunks;

    /** Returns entries with random IDs, in the order of their offsets. */
    private List<PackedEntry> withRandomIds(long offsetGap) {
        return LongStream.range(0, ENTRIES)
                .mapToObj(n -> Entries.nonTransactional(random.nextLong() >>> 1, n * offsetGap))
                .toList();
    }

    private PackedLastBatches viewOf(List<PackedEntry> entries, int maxWindowEntries) {
        List<Chunk> run = PackedEntries.EMPTY.with(entries).blocks().stream()
                .map(counted::of)
                .toList();
        chunks = run.size();
        return new PackedLastBatches(
                new ImmutableEntries(List.of(), PackedEntries.EMPTY, List.of(run), entries.size()), maxWindowEntries);
    }

    private static void askFor(List<PackedEntry> entries, PackedLastBatches view) {
        entries.forEach(entry -> assertEquals(LastBatch.of(entry), view.find(entry.producerId())));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 1_000_000})
    void a_few_scans_answer_nearly_all_lookups_of_random_ids(long offsetGap) {
        List<PackedEntry> entries = withRandomIds(offsetGap);
        PackedLastBatches view = viewOf(entries, WINDOW);
        askFor(entries, view);
        assertTrue(counted.singleLookups < ENTRIES / 10, counted.singleLookups + " single lookups");
        int scans = counted.decoded / chunks;
        assertTrue(scans >= ENTRIES / WINDOW && scans <= 2 * ENTRIES / WINDOW, scans + " scans");
        assertNull(view.find(entries.get(ENTRIES - 1).producerId() + 1));
    }

    @Test
    void ascending_ids_need_no_scan() {
        List<PackedEntry> entries = Entries.nonTransactionalOnes(0, ENTRIES);
        askFor(entries, viewOf(entries, WINDOW));
        assertEquals(chunks, counted.decoded);
    }

    @Test
    void a_window_that_is_too_small_to_pay_is_never_filled() {
        List<PackedEntry> entries = withRandomIds(1);
        askFor(entries.subList(0, 5_000), viewOf(entries, ENTRIES / PackedLastBatches.SCANNED_PER_LOOKUP));
        assertTrue(counted.decoded < chunks / 2, counted.decoded + " decoded chunks");
    }

    @Test
    void scans_that_do_not_help_are_rare() {
        List<PackedEntry> entries = new ArrayList<>(withRandomIds(1));
        Collections.shuffle(entries, random);
        int lookups = 4 * ENTRIES / PackedLastBatches.SCANNED_PER_LOOKUP;
        askFor(entries.subList(0, lookups), viewOf(entries, ENTRIES / 16));
        assertTrue(counted.decoded / chunks <= 4, counted.decoded / chunks + " scans");
    }

    @Test
    void any_offsets_get_the_right_answers() {
        List<PackedEntry> entries = new ArrayList<>();
        random.longs(ENTRIES).forEach(id -> entries.add(Entries.extreme(id, random)));
        askFor(entries.subList(0, 20_000), viewOf(entries, ENTRIES / 16));
        assertTrue(counted.decoded > 2 * chunks, counted.decoded + " decoded chunks");
    }
}
