package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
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
