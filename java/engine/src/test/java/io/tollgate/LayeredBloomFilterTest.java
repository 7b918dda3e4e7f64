package io.tollgate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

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
            seen.insert("key");
            while (seen.contains("key")) {
                Thread.sleep(20);
            }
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

    private static void assertBad(String start, Executable create) {
        String message = assertThrows(IllegalArgumentException.class, create).getMessage();
        assertTrue(message.startsWith(start), message);
    }
}
