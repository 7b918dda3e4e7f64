package io.tollgate.kafka.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SortingReaderTest {
    private final Random random = new Random(45);

    @TempDir
    private Path folder;

    private List<PackedEntry> entries(LongStream ids) {
        return ids.mapToObj(id -> new PackedEntry(id, (short) 3, -1, id, -1, new long[] {1, id & 0xffff, 0, id}))
                .toList();
    }

    private List<PackedEntry> read(List<PackedEntry> written, long bufferBytes) throws IOException {
        Path file = folder.resolve("00000000000000000001.snapshot");
        KafkaSnapshot.write(file, null, written, false);
        List<PackedEntry> read = new ArrayList<>();
        SplitSnapshot.open(file).readSnapshot(bufferBytes, read::add);
        return read;
    }

    @Test
    void scattered_entries_come_nearly_sorted_whatever_the_buffer() throws IOException {
        for (long bound : new long[] {1_000_000, Long.MAX_VALUE}) {
            List<PackedEntry> sorted =
                    entries(random.longs(50_000, 0, bound).distinct().sorted());
            List<PackedEntry> written = new ArrayList<>(sorted);
            Collections.shuffle(written, random);
            assertEquals(sorted, read(written, 1L << 40));

            List<PackedEntry> read = read(written, 0);
            long steps = IntStream.range(1, read.size())
                    .filter(i -> read.get(i).producerId() < read.get(i - 1).producerId())
                    .count();
            assertTrue(steps < 5, steps + " steps back");
            read.sort(PackedEntry.BY_ID);
            assertEquals(sorted, read);
        }
    }

    @Test
    void a_sample_that_misleads_loses_no_entry() throws IOException {
        // Three ranges take 768 samples, each of a twelfth entry. Only those have low IDs.
        List<PackedEntry> written =
                entries(LongStream.range(0, 768 * 12).map(i -> i % 12 == 0 ? i : Long.MAX_VALUE - i));
        List<PackedEntry> read = read(written, 0);
        read.sort(PackedEntry.BY_ID);
        assertEquals(written.stream().sorted(PackedEntry.BY_ID).toList(), read);
    }

    @Test
    void an_empty_snapshot_has_no_entries() throws IOException {
        assertEquals(List.of(), read(List.of(), 0));
    }
}
