package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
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
        SplitSnapshot.open(file).readSnapshot(bufferBytes, block -> read.addAll(block.entries()), read::add);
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
    void a_block_from_the_file_is_the_one_that_its_entries_would_give() throws Exception {
        Path file = folder.resolve("00000000000000000001.snapshot");
        List<PackedEntry> written = random.longs(20_000)
                .map(id -> id >> random.nextInt(40))
                .distinct()
                .sorted()
                .mapToObj(this::anyEntry)
                .toList();
        KafkaSnapshot.write(file, null, written, false);
        List<Block> blocks = new ArrayList<>();
        List<PackedEntry> read = new ArrayList<>();
        SplitSnapshot.open(file).readSnapshot(1L << 40, blocks::add, read::add);

        assertTrue(blocks.size() > 20 && read.size() > 2_000, blocks.size() + " blocks");
        for (Block block : blocks) {
            read.addAll(block.entries());
            Block expected = new Block(block.entries());
            for (Field field : Block.class.getDeclaredFields()) {
                field.setAccessible(true);
                assertTrue(Objects.deepEquals(field.get(expected), field.get(block)), field.getName());
            }
        }
        read.sort(PackedEntry.BY_ID);
        assertEquals(written, read);
    }

    /** One in 200 has a part in a transaction. */
    private PackedEntry anyEntry(long id) {
        int odd = random.nextInt(600);
        long timeMs = random.nextLong() >> random.nextInt(64);
        long[] batch = {anyInt(), random.nextLong(Long.MAX_VALUE) >> random.nextInt(64), anyInt(), timeMs};
        return new PackedEntry(
                id, (short) anyInt(), odd == 0 ? 7 : -1, timeMs, odd == 1 ? 7 : -1, odd == 2 ? new long[0] : batch);
    }

    private int anyInt() {
        return random.nextBoolean() ? 0 : random.nextInt() >> random.nextInt(32);
    }

    @Test
    void an_empty_snapshot_has_no_entries() throws IOException {
        assertEquals(List.of(), read(List.of(), 0));
    }
}
