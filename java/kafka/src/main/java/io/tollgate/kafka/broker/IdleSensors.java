package io.tollgate.kafka.broker;

import io.tollgate.kafka.broker.QuotaSensors.Swept;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Sensor;

/**
 * Removes sensors of client quotas with Kafka's own call, but as soon as they decide nothing. Kafka
 * makes a new one when their client comes back. Those of client telemetry only report, so they go
 * at once. Not thread-safe.
 */
final class IdleSensors {
    private static final Set<String> GROUPS = Set.of("Produce", "Fetch", "Request", "ControllerMutation");
    private static final String THROTTLE_TIME = "throttle-time";
    private static final String TOKENS = "tokens";
    private static final Set<String> METRICS =
            Set.of("byte-rate", "request-time", "mutation-rate", TOKENS, THROTTLE_TIME);
    /** Beside a quota's sensor {@code Produce-TAGS} stands {@code ProduceThrottleTime-TAGS}. */
    private static final String IN_THROTTLE_NAME = "ThrottleTime";

    /** This sensor of client telemetry has four metrics, and the others have two. */
    private static final String EXPORT = "plugin-export";

    private final Metrics registry;
    private final Map<?, ?> sensors;
    private Iterator<?> round = Collections.emptyIterator();

    IdleSensors(Metrics registry) throws ReflectiveOperationException {
        this.registry = registry;
        this.sensors = (Map<?, ?>) Reflection.get(registry, "sensors");
        Reflection.field(Sensor.class, "metrics");
        Reflection.field(Sensor.class, "lastRecordTime");
    }

    /** Whether Kafka has this metric for each client. */
    static boolean isOfClient(MetricName name) {
        return GROUPS.contains(name.group()) && METRICS.contains(name.name());
    }

    /** Whether Kafka has this metric for each client that has asked for telemetry (KIP-714). */
    static boolean isOfTelemetry(MetricName name) {
        return name.group().equals("client-metrics") && name.tags().containsKey("client_instance_id");
    }

    /** See {@link QuotaSensors#removeIdle}. */
    Swept remove(int most, long wallMs) throws ReflectiveOperationException {
        if (!round.hasNext()) {
            round = sensors.values().iterator();
        }
        long removed = 0;
        for (int i = 0; i < most && round.hasNext(); i++) {
            removed += removeIfIdle((Sensor) round.next(), wallMs);
        }
        return new Swept(removed, !round.hasNext());
    }

    /**
     * Takes the sensor's lock as Kafka's own expiry does.
     *
     * @return how many sensors have gone
     */
    private int removeIfIdle(Sensor sensor, long wallMs) throws ReflectiveOperationException {
        String group;
        synchronized (sensor) {
            List<KafkaMetric> metrics = metricsOf(sensor);
            if (isWholeOfTelemetry(sensor, metrics) && registry.getSensor(sensor.name()) == sensor) {
                registry.removeSensor(sensor.name());
                return 1;
            }
            if (!isComplete(metrics)
                    || !metrics.stream().allMatch(metric -> isOfClient(metric.metricName()))
                    || registry.getSensor(sensor.name()) != sensor) {
                return 0;
            }
            group = metrics.get(0).metricName().group();
            long idleMs = wallMs - (Long) Reflection.get(sensor, "lastRecordTime");
            if (metrics.get(0).metricName().name().equals(THROTTLE_TIME)) {
                // It only reports. But each request of an active client would make it again.
                String ofQuota = group + sensor.name().substring(group.length() + IN_THROTTLE_NAME.length());
                if (registry.getSensor(ofQuota) != null) {
                    return 0;
                }
                registry.removeSensor(sensor.name());
                return 1;
            }
            if (!metrics.stream().allMatch(metric -> decidesNothing(metric, idleMs))) {
                return 0;
            }
            registry.removeSensor(sensor.name());
        }
        Sensor ofThrottles =
                registry.getSensor(group + IN_THROTTLE_NAME + sensor.name().substring(group.length()));
        return 1 + (ofThrottles == null ? 0 : removeIfIdle(ofThrottles, wallMs));
    }

    /**
     * Kafka registers a sensor first, and then adds its metrics one by one. A metric that it adds
     * to a removed sensor stays for ever, and makes each later sensor of that client fail. Only a
     * metric with a quota can tell that a quota's sensor is idle, so we wait for that one.
     */
    private static boolean isComplete(List<KafkaMetric> metrics) {
        return metrics.stream()
                .anyMatch(metric -> metric.config().quota() != null
                        || metric.metricName().name().equals(THROTTLE_TIME));
    }

    /** For the same reason, such a sensor must have all its metrics. */
    private static boolean isWholeOfTelemetry(Sensor sensor, List<KafkaMetric> metrics) {
        int whole = sensor.name().startsWith(EXPORT) ? 4 : 2;
        return metrics.size() >= whole && metrics.stream().allMatch(metric -> isOfTelemetry(metric.metricName()));
    }

    private static List<KafkaMetric> metricsOf(Sensor sensor) throws ReflectiveOperationException {
        return ((Map<?, ?>) Reflection.get(sensor, "metrics"))
                .values().stream().map(KafkaMetric.class::cast).toList();
    }

    /** Whether a new sensor would decide the same: all samples have passed, and no debt is left. */
    private static boolean decidesNothing(KafkaMetric metric, long idleMs) {
        MetricConfig config = metric.config();
        if (config.quota() == null) {
            return true;
        }
        // The oldest sample may reach into the window.
        if (idleMs <= (config.samples() + 1) * config.timeWindowMs()) {
            return false;
        }
        if (!metric.metricName().name().equals(TOKENS)) {
            return true;
        }
        double full = config.samples()
                * (config.timeWindowMs() / 1_000.0)
                * config.quota().bound();
        return (Double) metric.metricValue() >= full;
    }
}
