package io.tollgate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class LayeredBloomFilterTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private Instant now = Instant.parse("2030-01-01T00:07:00Z");

    private LayeredBloomFilter.Builder builder(long keys) {
        return LayeredBloomFilter.builder(keys, HOUR, 0.001).clock(() -> now);
    }

    @Test
    void only_insert_adds_a_key_and_tells_whether_it_was_new() {
        try (var seen = LayeredBloomFilter.create(1_000, HOUR, 0.001)) {
            assertFalse(seen.contains(7));
            assertTrue(seen.insert(7));
            assertFalse(seen.insert(7));
            assertTrue(seen.contains(7));
            assertTrue(seen.insert(7 + Long.MIN_VALUE));
            assertTrue(seen.insert("7"));
            assertTrue(seen.insert(new byte[7]));
            assertTrue(seen.insert(0));
            assertTrue(seen.insert(""));
        }
    }

    @Test
    void a_string_is_its_utf8_and_the_last_byte_counts_at_any_length() {
        try (var seen = builder(1_000).build()) {
            for (int length : new int[] {8, 127, 128, 129, 1 << 20}) {
                String start = "\0\u00e9\ud83d\ude00" + "x".repeat(length - 8);
                assertTrue(seen.insert(start + "a"));
                assertTrue(seen.contains((start + "a").getBytes(UTF_8)));
                assertFalse(seen.contains(start + "b"));
            }
            assertTrue(seen.insert("?"));
            assertTrue(seen.insert("\ud800"), "an unpaired surrogate is no question mark");
            assertThrows(NullPointerException.class, () -> seen.insert((byte[]) null));
        }
    }

    @Test
    void a_key_stays_for_the_window_and_at_most_a_third_longer() {
        try (var seen = builder(1_000).build()) {
            seen.insert("key");
            now = now.plus(HOUR);
            assertTrue(seen.contains("key"));
            now = now.plus(HOUR.dividedBy(3));
            assertFalse(seen.contains("key"));
            assertTrue(seen.insert("key"));
        }
    }

    @Test
    @Timeout(60)
    void keys_expire_by_the_systems_clock() throws Exception {
        try (var seen = LayeredBloomFilter.create(1_000, Duration.ofSeconds(1), 0.001)) {
            long start = System.nanoTime();
            seen.insert("key");
            while (seen.contains("key")) {
                Thread.sleep(20);
            }
            assertTrue(System.nanoTime() - start >= Duration.ofSeconds(1).toNanos(), "it stayed for its window");
        }
    }

    @Test
    void keys_are_lost_only_at_the_memory_limit_and_counted() {
        try (var seen = builder(1_000).maxMemoryBytes(1 << 20).build()) {
            LongStream.range(0, 10_000).forEach(seen::insert);
            assertTrue(LongStream.range(0, 10_000).allMatch(seen::contains));
            assertEquals(0, seen.lostKeys());

            LongStream.range(0, 1_000_000).forEach(seen::insert);
            assertTrue(seen.lostKeys() > 0);
            assertTrue(seen.memoryBytes() > 1 << 18 && seen.memoryBytes() <= 1 << 20);
        }
    }

    @Test
    void a_bad_setting_is_named_with_its_value_and_range() {
        assertBad("expected_keys = -1: must be 1 to", builder(-1)::build);
        assertBad("max_memory_bytes = -1: must be", builder(1).maxMemoryBytes(-1)::build);
        assertBad("false_positive_rate = NaN: must be", () -> LayeredBloomFilter.create(1, HOUR, Double.NaN));
        assertBad("window = 5ms: must be", () -> LayeredBloomFilter.create(1, Duration.ofMillis(5), 0.1));
        assertBad("window = -3600: must be", () -> LayeredBloomFilter.create(1, HOUR.negated(), 0.1));
        assertBad("window = 9223", () -> LayeredBloomFilter.create(1, Duration.ofSeconds(Long.MAX_VALUE), 0.1));
    }

    @Test
    void many_keys_get_the_answers_of_a_set() {
        Random random = new Random(1);
        var exact = new HashSet<Long>();
        try (var seen = builder(3_000_000).build()) {
            for (int count : new int[] {0, 1, 256, 257, 1_000}) {
                long[] numbers = random.longs(count, -500, 500).toArray();
                List<String> texts = LongStream.of(numbers)
                        .mapToObj(number -> "\u00e9" + number)
                        .toList();
                byte[][] bytes =
                        texts.stream().map(text -> text.getBytes(UTF_8)).toArray(byte[][]::new);
                var before = new HashSet<>(exact);
                boolean[] contained = new boolean[count];
                boolean[] added = new boolean[count];
                for (int index = 0; index < count; index++) {
                    contained[index] = before.contains(numbers[index]);
                    added[index] = exact.add(numbers[index]);
                }
                assertArrayEquals(contained, seen.containsMany(numbers));
                assertArrayEquals(contained, seen.containsMany(texts));
                assertArrayEquals(contained, seen.containsMany(bytes));
                assertArrayEquals(added, seen.insertMany(numbers));
                assertArrayEquals(added, count % 2 == 0 ? seen.insertMany(texts) : seen.insertMany(bytes));
                assertTrue(texts.stream().allMatch(seen::contains));
                assertEquals(2L * exact.size(), seen.estimatedKeys());
            }
        }
    }

    @Test
    void a_call_with_bad_keys_inserts_none() {
        try (var seen = builder(1_000).build()) {
            assertThrows(NullPointerException.class, () -> seen.insertMany(new byte[][] {{}, null}));
            byte[][] huge = new byte[2048][];
            Arrays.fill(huge, new byte[1 << 20]);
            assertBad("the keys have 2147483648 bytes", () -> seen.insertMany(huge));
            assertThrows(NullPointerException.class, () -> seen.insertMany(Arrays.asList("", null)));
            List<String> longTexts = Collections.nCopies(2048, "a".repeat(1 << 20));
            assertBad("the keys have 2147483648 chars", () -> seen.insertMany(longTexts));
            assertArrayEquals(new boolean[] {true, false}, seen.insertMany(List.of("", "")));
            assertFalse(seen.contains(0));
        }
    }

    @Test
    void a_restore_keeps_the_keys_and_counts_the_time(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("filter");
        byte[] snapshot;
        try (var seen = builder(1_000).restoreFile(file)) {
            now = now.plus(HOUR);
            seen.insertMany(List.of("order"));
            seen.save(file);
            snapshot = seen.snapshot();
        }
        assertArrayEquals(snapshot, Files.readAllBytes(file));
        now = now.plus(HOUR);
        try (var seen = builder(1_000).restore(snapshot)) {
            assertTrue(seen.contains("order"));
            now = now.plus(HOUR.dividedBy(3));
            assertEquals(0, seen.estimatedKeys());
        }
        assertBad("expected_keys = -1: must be", () -> builder(-1).restoreFile(file));
    }

    @Test
    void a_damaged_file_or_one_of_the_other_type_is_refused_and_kept(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("saved");
        var limiters = KeyLimiter.builder().keyLimit(1).maxTenants(1);
        try (var seen = builder(1).build();
                var limiter = limiters.build()) {
            seen.save(file);
            assertRefused(file, "this is a snapshot of a LayeredBloomFilter", () -> limiters.restoreFile(file));
            limiter.save(file);
            assertRefused(
                    file, "this is a snapshot of a KeyLimiter", () -> builder(1).restoreFile(file));
            Files.write(file, Arrays.copyOf(seen.snapshot(), 50));
            assertRefused(
                    file, "the snapshot is cut or damaged", () -> builder(1).restoreFile(file));
        }
    }

    /** src/tests/saved_filter.rs lists the sample's keys. */
    @Test
    void a_file_from_rust_has_the_same_keys() throws IOException {
        now = Instant.EPOCH;
        try (var seen = builder(1_000).restoreFile(Path.of("../../tests/compat/filter-1/908509d0-filter.tollgate"))) {
            assertArrayEquals(new boolean[] {true, true, false}, seen.containsMany(new long[] {-1, 199, 200}));
            assertTrue(seen.contains("zo\u00eb"));
            assertTrue(seen.contains(HexFormat.of().parseHex("00112233445566778899aabbccddeeff")));
            for (String address : List.of("192.0.2.1", "::ffff:192.0.2.1", "2001:db8::1")) {
                assertTrue(seen.contains(InetAddress.getByName(address).getAddress()), address);
            }
        }
    }

    private static void assertRefused(Path file, String why, Executable restore) throws IOException {
        byte[] before = Files.readAllBytes(file);
        String message = assertThrows(IOException.class, restore).getMessage();
        assertTrue(message.startsWith(file + ": " + why), message);
        assertArrayEquals(before, Files.readAllBytes(file));
    }

    private static void assertBad(String start, Executable create) {
        String message = assertThrows(IllegalArgumentException.class, create).getMessage();
        assertTrue(message.startsWith(start), message);
    }
}
