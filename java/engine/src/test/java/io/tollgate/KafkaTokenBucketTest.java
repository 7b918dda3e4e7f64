package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.common.metrics.QuotaViolationException;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.StrictControllerMutationQuota;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares TokenBucket with the one of Kafka 4.4.0: permissive as in Kafka's Sensor, and strict as
 * in its StrictControllerMutationQuota. They are equal except for rounding: Kafka adds to the last
 * number of tokens at each call, and ours computes it from the start. Where that shows, a test has
 * both numbers.
 */
class KafkaTokenBucketTest {
    /** The largest difference, relative to the capacity. */
    private static final double PRECISION = 1e-9;

    private static final class Clock implements Time {
        private long now;

        @Override
        public long milliseconds() {
            return now;
        }

        @Override
        public long nanoseconds() {
            return TimeUnit.MILLISECONDS.toNanos(now);
        }

        @Override
        public void sleep(long ms) {
            now += ms;
        }
    }

    /** Both buckets with a quota per second; the capacity is the quota of all samples. */
    private static final class Pair implements AutoCloseable {
        final double quota;
        final double capacity;
        final TokenBucket ours;
        final Clock clock = new Clock();
        final MetricConfig config;
        final Metrics metrics;
        final Sensor sensor;
        final org.apache.kafka.common.metrics.stats.TokenBucket kafkas =
                new org.apache.kafka.common.metrics.stats.TokenBucket();
        final StrictControllerMutationQuota strict;

        Pair(double quota, int samples, long sampleMs, long firstMs) {
            this.quota = quota;
            capacity = samples * (sampleMs / 1000.0) * quota;
            ours = TokenBucket.full(quota, capacity, firstMs);
            config = new MetricConfig()
                    .samples(samples)
                    .timeWindow(sampleMs, TimeUnit.MILLISECONDS)
                    .quota(new Quota(quota, true));
            metrics = new Metrics(new MetricConfig(), Collections.emptyList(), clock);
            sensor = metrics.sensor("mutations", config);
            sensor.add(metrics.metricName("tokens", "test"), kafkas);
            strict = new StrictControllerMutationQuota(clock, sensor);
        }

        long charge(double amount, long now) {
            try {
                sensor.record(amount, now, true);
                return 0;
            } catch (QuotaViolationException e) {
                return ControllerMutationQuotaManager.throttleTimeMs(e);
            }
        }

        /** @return Kafka's throttle time if it refuses; otherwise -1 */
        long chargeStrict(double amount, long now) {
            clock.now = now;
            try {
                strict.record(amount);
                return -1;
            } catch (ThrottlingQuotaExceededException e) {
                return e.throttleTimeMs();
            }
        }

        void assertEqualAt(long now, String where) {
            assertEquals(kafkas.measure(config, now), ours.tokens(now), PRECISION * capacity, where);
        }

        /** They may differ by 1 if half a millisecond is rounded up or down. */
        void assertWaits(long expected, long actual, long now, String where) {
            double exact = -ours.tokens(now) / quota * 1000;
            boolean isHalf = Math.abs(exact - Math.floor(exact) - 0.5) < 1e-5;
            long off = Math.abs(expected - actual);
            assertTrue(
                    off == 0 || off == 1 && isHalf, () -> where + ": Kafka's " + expected + ", Tollgate's " + actual);
        }

        void assertTokens(double kafkasTokens, double oursTokens, long now) {
            assertEquals(kafkasTokens, kafkas.measure(config, now), PRECISION * capacity, "Kafka's at " + now);
            assertEquals(oursTokens, ours.tokens(now), PRECISION * capacity, "Tollgate's at " + now);
        }

        @Override
        public void close() {
            ours.close();
            metrics.close();
        }
    }

    @ParameterizedTest(name = "{0} a second, {1} samples of {2} ms")
    @CsvSource({"2000.3, 1, 1000", "2000.3, 11, 1000", "7.3, 100, 1000", "150000.7, 100, 10", "71.9, 5, 30000"})
    void permissive_tokens_and_waits_equal_kafkas(double quota, int samples, long sampleMs) {
        RandomEvents events = new RandomEvents(3, samples, sampleMs);
        int throttled = 0;
        try (Pair pair = new Pair(quota, samples, sampleMs, RandomEvents.START)) {
            // Half of the quota is used, but in bursts of several capacities, so that tokens go
            // below zero.
            double scale = quota * sampleMs / 1000 / events.amountPerSample() / 2;
            for (int i = 0; i < RandomEvents.COUNT; i++) {
                long now = events.next();
                double amount = events.amount() * scale;
                String where = "event " + i + " at " + now;
                long waitMs = pair.charge(amount, now);
                pair.assertWaits(waitMs, pair.ours.charge(amount, now), now, where);
                pair.assertEqualAt(now, where);
                pair.assertEqualAt(events.within(sampleMs / 16), where + ", read later");
                throttled += waitMs > 0 ? 1 : 0;
            }
        }
        assertTrue(
                throttled > RandomEvents.COUNT / 50 && throttled < RandomEvents.COUNT * 49 / 50,
                throttled + " throttled");
    }

    @ParameterizedTest(name = "{0} a second, {1} samples of {2} ms")
    @CsvSource({"2000.3, 1, 1000", "2000.3, 11, 1000", "7.3, 100, 1000", "150000.7, 100, 10", "71.9, 5, 30000"})
    void strict_tokens_refusals_and_waits_equal_kafkas(double quota, int samples, long sampleMs) {
        RandomEvents events = new RandomEvents(4, samples, sampleMs);
        int refused = 0;
        try (Pair pair = new Pair(quota, samples, sampleMs, RandomEvents.START)) {
            double scale = quota * sampleMs / 1000 / events.amountPerSample();
            for (int i = 0; i < RandomEvents.COUNT; i++) {
                long now = events.next();
                double amount = events.amount() * scale;
                String where = "event " + i + " at " + now;
                long waitMs = pair.chargeStrict(amount, now);
                long oursMs = pair.ours.chargeStrict(amount, now);
                if (waitMs < 0) {
                    assertEquals(0, oursMs, where);
                } else {
                    // Kafka rounds the wait.
                    // Ours is a millisecond longer if the debt would outlast that.
                    assertTrue(oursMs == waitMs || oursMs == waitMs + 1, where);
                    assertTrue(pair.ours.tokens(now + oursMs) >= 0, where);
                    assertTrue(pair.ours.tokens(now + oursMs - 1) < 0, where);
                    refused++;
                }
                pair.assertEqualAt(now, where);
            }
        }
        assertTrue(refused > RandomEvents.COUNT / 50 && refused < RandomEvents.COUNT * 49 / 50, refused + " refused");
    }

    @Test
    void permissive_example_of_both() {
        try (Pair pair = new Pair(5, 100, 1000, RandomEvents.START)) {
            assertEquals(12_000, pair.charge(560, RandomEvents.START));
            assertEquals(12_000, pair.ours.charge(560, RandomEvents.START));
            pair.assertTokens(-60, -60, RandomEvents.START);
        }
    }

    @Test
    void strict_example_of_both() {
        long start = RandomEvents.START;
        try (Pair pair = new Pair(10, 10, 1000, start)) {
            for (long[] step : new long[][] {{0, -1}, {0, -1}, {0, 8_000}, {5_000, 3_000}}) {
                assertEquals(step[1], pair.chargeStrict(90, start + step[0]));
                assertEquals(Math.max(step[1], 0), pair.ours.chargeStrict(90, start + step[0]));
            }
        }
    }

    /** Kafka's clock counts from 1970, so there it is full from the start. */
    @Test
    void difference_kafkas_bucket_is_empty_at_time_zero() {
        try (Pair pair = new Pair(10, 10, 1000, 0)) {
            pair.assertTokens(0, 100, 0);
            pair.assertTokens(100, 100, 10_000);
        }
    }

    /** Kafka refuses at the very time for which it told the client to wait, with a wait of 0 ms. */
    @Test
    void difference_kafkas_rounding_adds_up() {
        long start = RandomEvents.START;
        try (Pair pair = new Pair(0.1, 10, 1000, start)) {
            assertEquals(-1, pair.chargeStrict(2, start));
            assertEquals(0, pair.ours.chargeStrict(2, start));
            assertEquals(10_000, pair.chargeStrict(2, start));
            for (long now = start; now < start + 10_000; now++) {
                pair.assertEqualAt(now, "at " + now);
            }
            assertEquals(0, pair.chargeStrict(2, start + 10_000));
            assertEquals(0, pair.ours.chargeStrict(2, start + 10_000));
            pair.assertTokens(0, -2, start + 10_000);
        }
    }

    /**
     * A reading changes Kafka's bucket: it cuts the tokens at the capacity, and a clock set back
     * takes some of them.
     */
    @Test
    void difference_a_reading_before_the_clock_goes_back_costs_kafka_tokens() {
        long start = RandomEvents.START;
        try (Pair pair = new Pair(10, 10, 1000, start)) {
            pair.assertTokens(100, 100, start + 10_000);
            pair.assertTokens(50, 100, start + 5_000);
            pair.assertTokens(100, 100, start + 10_000);
        }
    }

    @Test
    void a_charge_at_an_earlier_time_is_the_same_with_both() {
        long start = RandomEvents.START;
        try (Pair pair = new Pair(10, 10, 1000, start)) {
            for (long after : new long[] {10_000, 5_000, 12_000}) {
                assertEquals(pair.charge(70, start + after), pair.ours.charge(70, start + after));
                pair.assertEqualAt(start + after, "at " + after);
            }
        }
    }
}
