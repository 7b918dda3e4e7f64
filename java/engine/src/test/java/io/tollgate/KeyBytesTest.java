package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A single call passes a short key in words, and a call with many keys always passes an array. */
class KeyBytesTest {
    private static IntStream lengths() {
        return IntStream.concat(IntStream.rangeClosed(0, 50), IntStream.of(511, 512, 513, 5_000));
    }

    @Test
    void a_key_is_the_same_in_words_and_in_an_array() {
        Random random = new Random(1);
        try (var filter = LayeredBloomFilter.create(1_000, Duration.ofHours(1), 0.000001);
                var limiter = KeyLimiter.builder().keyLimit(1).build()) {
            lengths().forEach(length -> {
                byte[] key = new byte[length];
                random.nextBytes(key);
                assertTrue(filter.insertMany(new byte[][] {key})[0]);
                assertTrue(filter.contains(key), "length " + length);
                assertTrue(limiter.checkMany(key, new byte[][] {key})[0].isAllowed());
                assertTrue(limiter.isActive(key, key), "length " + length);
                assertEquals(1, limiter.usage(key).activeKeys(), "length " + length);
                assertFalse(limiter.check(key, new byte[length + 1]).isAllowed());
            });
        }
    }

    /** The JDK encodes the string of a single call, and Rust those of a call with many. */
    @Test
    void a_string_is_the_same_key_alone_and_among_many() {
        // The first and the last char of each length in UTF-8, and of each half of a pair.
        char[] edges = {0, '?', 0x7f, 0x80, 0xff, 0x100, 0x7ff, 0x800, 0xd7ff, 0xd800, 0xdbff, 0xdc00, 0xdfff, 0xffff};
        Random random = new Random(1);
        List<String> texts = new ArrayList<>();
        for (char first : edges) {
            for (char second : edges) {
                lengths().forEach(length -> {
                    StringBuilder text = new StringBuilder("a".repeat(length));
                    texts.add(text.insert(random.nextInt(length + 1), "" + first + second)
                            .toString());
                });
            }
            lengths().forEach(length -> texts.add(String.valueOf(first).repeat(length)));
        }
        try (var filter = LayeredBloomFilter.create(100_000, Duration.ofHours(1), 0.000001);
                var limiter = KeyLimiter.builder().keyLimit(100_000).build()) {
            filter.insertMany(texts);
            for (int i = 0; i < texts.size(); i++) {
                String text = texts.get(i);
                assertTrue(filter.contains(text), "text " + i);
                // Alone in its list, a string gets no spare room from a longer one.
                limiter.checkMany("tenant", List.of(text));
                assertTrue(limiter.isActive("tenant", text), "text " + i);
            }
            assertEquals(Set.copyOf(texts).size(), limiter.usage("tenant").activeKeys());
        }
    }

    @Test
    void a_name_is_the_same_in_words_and_in_an_array() {
        Random random = new Random(1);
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            lengths().forEach(length -> {
                String name = random.ints(length, 0, 0x250)
                        .map(drawn -> drawn < 0x240 ? drawn % 128 : drawn + 0x1f400)
                        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                        .toString();
                gate.setKeyLimit(name, length, 0);
                Principal principal = gate.intern(name, 0);
                assertTrue(principal.handle() != 0, "the words of length " + length + " name nobody");
                assertEquals(length, gate.keyLimit(principal));
                assertTrue(Set.of(gate.principals()).contains(name));
            });
        }
    }
}
