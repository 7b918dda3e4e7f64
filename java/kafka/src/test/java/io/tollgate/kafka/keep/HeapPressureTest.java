package io.tollgate.kafka.keep;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.jvm.Jvm.Reading;
import org.junit.jupiter.api.Test;

class HeapPressureTest {
    private static final long MINUTE = 60_000;

    private final HeapPressure pressure = new HeapPressure();

    private boolean observe(long livePercent, long usedPercent, long nowMs) {
        return pressure.observe(new Reading(livePercent, usedPercent, 100), nowMs);
    }

    private void fill() {
        assertFalse(observe(90, 95, 0));
        assertFalse(observe(91, 95, 1));
        assertTrue(observe(92, 95, 2));
    }

    @Test
    void one_reading_proves_nothing_however_often_it_is_read() {
        for (int second = 0; second < 1_000; second++) {
            assertFalse(observe(99, 99, second * 1_000L));
        }
    }

    @Test
    void one_collection_that_frees_the_heap_starts_the_count_again() {
        fill();
        assertFalse(observe(84, 95, 3));
        fill();
    }

    @Test
    void a_heap_that_has_emptied_since_its_last_reading_is_not_full() {
        fill();
        assertFalse(observe(92, 40, 3));
        assertFalse(observe(92, 95, 4));
    }

    @Test
    void readings_count_for_five_minutes() {
        fill();
        assertTrue(observe(92, 95, 5 * MINUTE));
        assertFalse(observe(92, 95, 5 * MINUTE + 1));
    }

    @Test
    void readings_that_are_far_apart_do_not_add_up() {
        for (int reading = 0; reading < 10; reading++) {
            assertFalse(observe(90 + reading, 99, reading * 3 * MINUTE));
        }
    }
}
