package io.tollgate.bench;

import io.tollgate.WindowedRate;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.metrics.stats.Rate;
import org.apache.kafka.common.utils.Time;

/**
 * Records an event in a rate with the defaults of Kafka's ClientQuotaManager: one Rate in the
 * sensor, with eleven samples of a second. The quota is not checked, so that only recording is
 * measured. The clock advances a millisecond every 1,024 calls, so a new sample starts about every
 * million calls.
 */
final class RateRecord {
    private static final int SAMPLES = 11;
    private static final int CALLS_PER_MS = 1_024;

    private long ourCalls;
    private long peersCalls;

    static void measure() {
        new RateRecord().race();
    }

    private void race() {
        MetricConfig config = new MetricConfig().samples(SAMPLES).timeWindow(1, TimeUnit.SECONDS);
        try (WindowedRate rate = WindowedRate.create(WindowedRate.Policy.GRID, SAMPLES, 1_000);
                Metrics metrics = new Metrics(config, new ArrayList<>(), Time.SYSTEM)) {
            Sensor sensor = metrics.sensor("produce");
            Rate kafkasRate = new Rate();
            sensor.add(metrics.metricName("rate", "bench"), kafkasRate);
            Turns.Side ours = calls -> {
                for (int i = 0; i < calls; i++) {
                    rate.record(1, ourCalls++ / CALLS_PER_MS);
                }
                return 0;
            };
            Turns.Side peers = calls -> {
                for (int i = 0; i < calls; i++) {
                    sensor.record(1.0, peersCalls++ / CALLS_PER_MS, false);
                }
                return 0;
            };
            Turns.race("Rate in Java: record an event", "Kafka's Sensor with a Rate", 1, ours, peers);
            check(rate.perSecond(ourCalls / CALLS_PER_MS));
            check(kafkasRate.measure(config, peersCalls / CALLS_PER_MS));
        }
    }

    private static void check(double perSecond) {
        if (!(Math.abs(perSecond / (CALLS_PER_MS * 1_000) - 1) < 0.01)) {
            throw new IllegalStateException("the rate is " + perSecond);
        }
    }
}
