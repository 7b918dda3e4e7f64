package io.tollgate.kafka.explain.removal;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.explain.removal.LogSurvey.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogSurveyTest {
    private final Random random = new Random(150);
    private final LogSurvey survey = new LogSurvey(random::nextLong);

    @TempDir
    private Path log;

    private long count() throws IOException {
        return survey.count(List.of(log), 1_000_000, () -> {}).get(log).stream()
                .mapToLong(Segment::producers)
                .sum();
    }

    @Test
    void a_leak_counts_exactly_in_a_small_log_and_producers_that_keep_writing_count_once() throws IOException {
        SegmentFile segment = new SegmentFile(log, 100);
        for (int i = 0; i < 3_000; i++) {
            segment.addLeak(1_000 + i, 1).add(7, 0, i, random.nextInt(100)).add(-1, -1, -1, 1);
            // With transaction version 2, each transaction has a new epoch, and begins at 0.
            segment.add(8, 500 + i, 0, 1);
        }
        segment.add(9, 0, 0, 100_000).addLeak(9_000, 1).write();
        assertEquals(3_003, count());
    }

    @Test
    void a_producer_counts_although_compaction_has_removed_its_first_batch() throws IOException {
        SegmentFile segment = new SegmentFile(log, 0);
        for (int i = 0; i < 1_000; i++) {
            segment.skip().add(1_000 + i, 0, 1, 8).add(7, 0, 5_000 + i, 8);
        }
        segment.write();
        assertEquals(1_000, count());
    }

    @Test
    void a_later_count_reads_only_what_is_new() throws IOException {
        SegmentFile segment = new SegmentFile(log, 0).addLeak(0, 1_000).write();
        assertEquals(1_000, count());
        segment.addLeak(1_000, 500).write();
        damage(segment.path);
        assertEquals(1_500, count());
    }

    @Test
    void the_count_follows_truncation_compaction_and_retention() throws IOException {
        SegmentFile segment = new SegmentFile(log, 0).addLeak(0, 1_000).write();
        assertEquals(1_000, count());
        new SegmentFile(log, 0).addLeak(0, 400).write();
        assertEquals(400, count());
        Path cleaned = new SegmentFile(Files.createDirectory(log.resolve("cleaned")), 0)
                .add(1, 0, 0, 100_000)
                .write()
                .path;
        Files.move(cleaned, segment.path, StandardCopyOption.REPLACE_EXISTING);
        assertEquals(1, count());
        Files.delete(segment.path);
        assertEquals(0, count());
    }

    @Test
    void batches_count_although_compaction_moves_them_while_the_survey_runs() throws IOException {
        Path first = new SegmentFile(log, 0).addLeak(0, 100).write().path;
        Path second = new SegmentFile(log, 100).addLeak(100, 100).write().path;
        Path merged = new SegmentFile(Files.createDirectory(log.resolve("cleaned")), 0)
                .addLeak(0, 200)
                .write()
                .path;
        Runnable swap = () -> {
            if (second.toFile().delete()) {
                assertTrue(merged.toFile().renameTo(first.toFile()));
            }
        };
        assertEquals(
                200,
                survey.count(List.of(log), 1_000, swap).get(log).stream()
                        .mapToLong(Segment::producers)
                        .sum());
    }

    @Test
    void a_batch_that_kafka_is_writing_counts_once_it_is_whole_and_zeros_are_no_damage() throws IOException {
        Path path = new SegmentFile(log, 0).addLeak(0, 10).write().path;
        byte[] bytes = Files.readAllBytes(path);
        for (int end = 0; end <= bytes.length; end++) {
            Files.write(path, Arrays.copyOf(bytes, end));
            assertEquals(10 * end / bytes.length, count());
        }
        Files.write(path, new byte[100_000], APPEND);
        assertEquals(10, count());
    }

    @Test
    void a_damaged_segment_is_an_error_each_time() throws IOException {
        damage(new SegmentFile(log, 0).addLeak(0, 10).write().path);
        assertThrows(IOException.class, this::count);
        assertThrows(IOException.class, this::count);
    }

    /** The damage lies before the first window, where only a reader without the index goes. */
    @Test
    void a_sample_of_a_sixteenth_finds_the_leak_among_large_batches() throws IOException {
        SegmentFile segment = new SegmentFile(log, 0);
        for (int i = 0; i < 60_000; i++) {
            segment.addLeak(1_000 + i, 1);
            if (random.nextInt(100) == 0) {
                segment.add(7, 0, 1 + i, random.nextInt(40_000));
            }
        }
        damage(segment.write().path);
        long stride = 16 * SegmentSample.WINDOW_BYTES;
        long sum = 0;
        for (int run = 0; run < 20; run++) {
            SegmentSample sample = new SegmentSample(0, stride, random.nextLong(stride / 4, 3 * stride / 4));
            sample.readUpTo(segment.path, segment.bytes());
            assertEquals(60_000, sample.producers(), 25_000);
            sum += sample.producers();
        }
        assertEquals(60_000, sum / 20.0, 4_000);
    }

    /** Gives the first batch a negative length. */
    private static void damage(Path segment) throws IOException {
        try (FileChannel file = FileChannel.open(segment, WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {-1}), 8);
        }
    }
}
