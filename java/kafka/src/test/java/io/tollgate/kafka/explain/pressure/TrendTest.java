package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.CsvSource;

/** tests/vectors/pace.csv explains how a series is written. */
class TrendTest {
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;

    private static Trend of(long startupMs, long first, String series) {
        Trend trend = new Trend(startupMs);
        long amount = first;
        trend.add(amount, 1);
        for (String word : series.split(" ")) {
            String[] countAndChange = word.split("\\*");
            for (int i = 0; i < Integer.parseInt(countAndChange[0]); i++) {
                amount += Long.parseLong(countAndChange[1]);
                trend.add(amount, 1);
            }
        }
        return trend;
    }

    @ParameterizedTest(name = "{0}")
    @CsvFileSource(files = "../../tests/vectors/pace.csv", numLinesToSkip = 1)
    void the_rate_is_that_of_the_tool(String name, long first, String series, double perHour) {
        assertEquals(perHour, of(0, first, series).rate() * HOUR_MS, 0.5);
    }

    @Test
    void a_leak_of_three_days_goes_on_until_its_first_state_expires() {
        Trend trend = of(0, 0, "8640*10");
        assertEquals(4 * 28_800, trend.lasting(7 * DAY_MS).max(), 1);
        assertEquals(0, trend.lasting(3 * DAY_MS).max(), 1);
    }

    @Test
    void a_job_that_runs_once_never_looks_lasting() {
        Trend trend = of(0, 0, "9000*0 1200*100");
        for (int sample = 0; sample < 9_000; sample++) {
            assertEquals(0, trend.lasting(7 * DAY_MS).max(), "at sample " + sample);
            trend.add(120_000, 1);
        }
    }

    @Test
    void what_a_coordinator_loads_after_a_restart_is_no_growth() {
        assertEquals(0, of(HOUR_MS, 0, "10*0 1*900000 500*0").rate());
        assertEquals(1_200, of(HOUR_MS, 0, "10*0 1*900000 500*10").rate() * HOUR_MS, 0.5);
    }

    @Test
    void the_warm_up_hides_growth_until_its_last_sample_and_no_longer() {
        assertEquals(0, of(HOUR_MS, 0, "119*0 1*900000 500*0").rate());
        assertEquals(37_500, of(HOUR_MS, 0, "120*0 1*900000 500*0").rate() * HOUR_MS, 0.5);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({"a burst just now, 3000*0 1*24000", "a leak that ended an hour ago, 3000*0 240*100 120*0"})
    void a_rise_that_is_not_steady_counts_only_with_its_mean_over_the_day(String name, String series) {
        assertEquals(1_000, of(0, 100_000, series).rate() * HOUR_MS, 0.5);
    }

    @Test
    void a_clock_that_jumps_far_ahead_leaves_no_growth() {
        Trend trend = of(0, 0, "100*100");
        trend.add(10_000, Long.MAX_VALUE);
        assertEquals(0, trend.rate());
    }
}
