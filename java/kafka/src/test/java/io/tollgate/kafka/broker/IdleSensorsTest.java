package io.tollgate.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MeasurableStat;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.network.Session;
import org.apache.kafka.server.config.ClientQuotaManagerConfig;
import org.apache.kafka.server.quota.ClientQuotaManager;
import org.apache.kafka.server.quota.ControllerMutationQuota;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.QuotaType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs Kafka's own quotas twice with the same clients. One of the two loses its idle sensors. */
class IdleSensorsTest {
    private static final Session SESSION = new Session(KafkaPrincipal.ANONYMOUS, InetAddress.getLoopbackAddress());
    private static final int PER_SECOND = 100;

    private long nowMs = 1_800_000_000_000L;

    private final Time time = new Time() {
        @Override
        public long milliseconds() {
            return nowMs;
        }

        @Override
        public long nanoseconds() {
            return nowMs * 1_000_000;
        }

        @Override
        public void sleep(long ms) {
            throw new AssertionError();
        }

        @Override
        public void waitObject(Object lock, Supplier<Boolean> condition, long deadlineMs) {
            throw new AssertionError();
        }
    };

    private final class Quotas {
        final Metrics metrics = new Metrics(time);
        final ClientQuotaManagerConfig config = new ClientQuotaManagerConfig(11, 1);
        final ClientQuotaManager bytes = new ClientQuotaManager(config, metrics, QuotaType.PRODUCE, time, "");
        final ControllerMutationQuotaManager mutations =
                new ControllerMutationQuotaManager(config, metrics, time, "", Optional.empty());

        Quotas() {
            for (ClientQuotaManager manager : List.of(bytes, mutations)) {
                manager.updateQuota(
                        Optional.empty(),
                        Optional.of(ClientQuotaManager.DEFAULT_USER_CLIENT_ID),
                        Optional.of(Quota.upperBound(PER_SECOND)));
            }
        }

        int produce(String client, int size) {
            return bytes.recordAndGetThrottleTimeMs(SESSION, client, size, nowMs);
        }

        int mutate(String client, int partitions) {
            ControllerMutationQuota quota = mutations.newPermissiveQuotaFor(SESSION, client);
            quota.record(partitions);
            return quota.throttleTime();
        }

        long ofClients() {
            return metrics.metrics().keySet().stream()
                    .filter(IdleSensors::isOfClient)
                    .count();
        }
    }

    private final Quotas stock = new Quotas();
    private final Quotas swept = new Quotas();

    @AfterEach
    void close() {
        for (Quotas quotas : List.of(stock, swept)) {
            quotas.bytes.shutdown();
            quotas.mutations.shutdown();
        }
    }

    @Test
    void each_client_is_throttled_as_if_its_sensors_had_stayed() throws Exception {
        IdleSensors idle = new IdleSensors(swept.metrics);
        Random random = new Random(46);
        long removed = 0;
        long throttled = 0;
        for (int step = 0; step < 20_000; step++) {
            nowMs += random.nextInt(1_000);
            // Some come each second, and some after minutes. A debt can last for 50 seconds.
            String client = "client-" + random.nextInt(1 + random.nextInt(100));
            int amount = random.nextInt(1 + random.nextInt(60 * PER_SECOND));
            int throttleMs = stock.produce(client, amount);
            assertEquals(throttleMs, swept.produce(client, amount), "step " + step);
            assertEquals(stock.mutate(client, amount), swept.mutate(client, amount), 1, "step " + step);
            throttled += throttleMs > 0 ? 1 : 0;
            removed += idle.remove(random.nextInt(100), nowMs).removed();
        }
        assertTrue(removed > 5_000 && throttled > 5_000, removed + " removed, " + throttled + " throttled");
    }

    @Test
    void a_sensor_stays_while_kafka_adds_its_metrics() throws Exception {
        IdleSensors idle = new IdleSensors(swept.metrics);
        String name = "ControllerMutation-:admin";
        stock.mutate("admin", 1);
        List<KafkaMetric> steps =
                List.copyOf(metricsOf(stock.metrics.getSensor(name)).values());
        assertEquals(2, steps.size());

        Sensor sensor = swept.metrics.sensor(name);
        for (KafkaMetric step : steps) {
            // However long Kafka's thread stands still between two steps.
            assertEquals(0, idle.remove(1_000, nowMs + 60_000).removed(), "before " + step.metricName());
            sensor.add(step.metricName(), (MeasurableStat) step.measurable(), step.config());
        }
    }

    @SuppressWarnings("unchecked")
    private static Map<?, KafkaMetric> metricsOf(Sensor sensor) throws ReflectiveOperationException {
        return (Map<?, KafkaMetric>) Reflection.get(sensor, "metrics");
    }

    @Test
    void all_sensors_of_idle_clients_go_and_no_others() throws Exception {
        swept.metrics.sensor("Produce-of a plugin");
        int others = swept.metrics.metrics().size();
        for (int client = 0; client < 100; client++) {
            swept.produce("producer-" + client, 1);
            swept.mutate("admin-" + client, 1);
        }
        IdleSensors idle = new IdleSensors(swept.metrics);
        assertEquals(0, idle.remove(1_000, nowMs + 11_000).removed());

        nowMs += 13_000;
        swept.produce("active", 1);
        assertEquals(400, idle.remove(1_000, nowMs).removed());
        assertEquals(2, swept.ofClients());
        assertEquals(others + 2, swept.metrics.metrics().size());
        assertNotNull(swept.metrics.getSensor("Produce-of a plugin"));
    }
}
