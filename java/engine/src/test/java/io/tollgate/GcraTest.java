package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class GcraTest {
    @Test
    void full_at_start_then_one_per_interval_and_never_below_zero() {
        try (Gcra bucket = Gcra.full(3_600, 2, 0)) {
            assertEquals(0, bucket.charge(0));
            assertEquals(0, bucket.charge(0));
            assertEquals(600, bucket.charge(400));
            assertEquals(0.4, bucket.tokens(400), 1e-9);
            assertEquals(0, bucket.charge(1_000));
            assertEquals(0.0, bucket.tokens(1_000));
        }
    }

    @Test
    void meaningless_rates_and_capacities_are_refused() {
        var rate = assertThrows(IllegalArgumentException.class, () -> Gcra.full(-3, 1, 0));
        assertEquals("rate = -3: must be a finite number above 0 (tokens per hour)", rate.getMessage());
        var capacity = assertThrows(IllegalArgumentException.class, () -> Gcra.full(1, Double.NaN, 0));
        assertEquals("capacity = NaN: must be a finite number above 0 (tokens)", capacity.getMessage());
    }

    @Test
    void times_below_zero_are_refused() {
        assertThrows(IllegalArgumentException.class, () -> Gcra.full(1, 1, -1));
        try (Gcra bucket = Gcra.full(1, 1, 0)) {
            assertThrows(IllegalArgumentException.class, () -> bucket.charge(Long.MIN_VALUE));
            assertThrows(IllegalArgumentException.class, () -> bucket.tokens(-1));
            assertEquals(1.0, bucket.tokens(0));
        }
    }

    @Test
    void after_close_every_call_throws() {
        Gcra bucket = Gcra.full(1, 1, 0);
        bucket.close();
        var thrown = assertThrows(IllegalStateException.class, () -> bucket.charge(0));
        assertEquals("this Gcra is closed", thrown.getMessage());
        assertThrows(IllegalStateException.class, () -> bucket.tokens(0));
    }
}
