package io.tollgate.kafka.heap.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Shapes of growth that the random floods do not draw. Times are in samples. */
class TrendTest {
    private static final long HOUR = 3_600_000 / Trend.SAMPLE_MS;
    private static final long DAY = 24 * HOUR;
    private static final long WEEK = 7 * DAY;

    private final Trend trend = new Trend();
    private long now;

    private void runUntil(long end, LongUnaryOperator amountAt) {
        for (; now < end; now++) {
            trend.add(amountAt.applyAsLong(now));
        }
    }

    /** The most that any length of slices still expects. */
    private double toCome(long expiration) {
        return IntStream.iterate(1, slice -> slice <= Trend.LONGEST_SLICE, slice -> 2 * slice)
                .mapToDouble(
                        slice -> trend.rise(slice, expiration * Trend.SAMPLE_MS).most())
                .max()
                .orElseThrow();
    }

    @Test
    void a_leak_comes_on_top_of_what_was_there_before() {
        runUntil(2 * DAY, time -> 5 * WEEK + 10 * Math.max(0, time - DAY));
        assertEquals(10 * 6 * DAY, toCome(WEEK), 10 * DAY / 2);
    }

    @Test
    void state_from_before_the_start_is_taken_for_a_part_of_the_leak() {
        runUntil(HOUR, time -> 10 * (4 * DAY + time));
        assertEquals(10 * 3 * DAY, toCome(WEEK), 10 * DAY / 2);
    }

    @Test
    void an_hourly_job_is_a_steady_growth() {
        runUntil(10 * HOUR, time -> time / HOUR * HOUR * 10);
        assertEquals(1, toCome(WEEK) / (10 * WEEK), 0.2);
    }

    @Test
    void a_job_whose_period_is_a_little_longer_than_a_sample_does_not_seem_faster_than_it_is() {
        // Five runs in six samples: four samples in a row can each have one.
        LongUnaryOperator job = time -> time * 5 / 6 * 12;
        runUntil(HOUR, job);
        while (now < 2 * HOUR) {
            runUntil(now + 1, job);
            assertTrue(toCome(WEEK) <= 1.05 * 10 * WEEK, toCome(WEEK) + " at " + now);
        }
    }

    @Test
    void the_rise_between_two_removals_of_expired_state_is_no_growth() {
        LongUnaryOperator sawtooth = time -> 10 * (time - Math.max(0, time / HOUR * HOUR - DAY));
        runUntil(DAY + 4 * HOUR, sawtooth);
        while (now < 2 * DAY) {
            runUntil(now + 1, sawtooth);
            assertEquals(0, toCome(DAY), "at " + now);
        }
    }

    @Test
    void state_that_does_not_expire_is_expected_to_go_on() {
        runUntil(3 * DAY, time -> 10 * time);
        assertEquals(10 * DAY, toCome(DAY), 1);
    }

    @Test
    void a_leak_that_has_stopped_is_over_within_hours() {
        runUntil(DAY, time -> 10 * time);
        assertTrue(toCome(WEEK) > 0);
        runUntil(DAY + 3 * HOUR, time -> 10 * DAY);
        assertEquals(0, toCome(WEEK));
    }

    @Test
    void a_burst_of_a_minute_is_no_growth_however_large() {
        while (now < DAY) {
            runUntil(now + 1, time -> 1_000_000_000L * Math.max(0, Math.min(3, time - 10 * HOUR)));
            assertEquals(0, toCome(WEEK), "at " + now);
        }
    }
}
