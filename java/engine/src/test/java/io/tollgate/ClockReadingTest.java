package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** A limiter with a replaced clock that shows a time before 1970. */
class ClockReadingTest {
    private static final long TODAY_MS = 1_800_000_000_000L;

    private long nowMs = TODAY_MS;
    private final KeyLimiter.Builder builder =
            KeyLimiter.builder().keyLimit(1).clock(() -> Instant.ofEpochMilli(nowMs));

    @Test
    void a_restore_before_the_first_watermark_keeps_its_keys() throws IOException {
        try (var saved = builder.build()) {
            saved.check("acme", 1);
            byte[] snapshot = saved.snapshot();
            nowMs = Long.MIN_VALUE;
            try (var restored = builder.restore(snapshot)) {
                nowMs = TODAY_MS + 1;
                assertTrue(restored.isActive("acme", 1));
            }
        }
    }

    @Test
    void a_negative_time_is_an_error() {
        try (var limiter = builder.build()) {
            nowMs = -5;
            var error = assertThrows(IllegalArgumentException.class, () -> limiter.check("acme", 1));
            assertEquals("the clock shows -5 ms, but must show 0 or more", error.getMessage());
        }
    }
}
