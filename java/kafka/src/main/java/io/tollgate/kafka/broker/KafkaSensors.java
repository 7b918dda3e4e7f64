package io.tollgate.kafka.broker;

import io.tollgate.kafka.compat.Requests;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import kafka.server.KafkaApis;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.server.quota.ClientQuotaCallback;
import org.apache.kafka.server.quota.ClientQuotaType;

/**
 * The sensors of a Kafka broker of any supported version. Kafka tells each reporter of metrics when
 * one comes or goes, so counting them needs no hook.
 */
final class KafkaSensors implements QuotaSensors {
    /** The quotas that a produce request counts for. */
    enum Quota {
        BYTES("produce", ClientQuotaType.PRODUCE, "Produce", "byte-rate"),
        TIME("request", ClientQuotaType.REQUEST, "Request", "request-time");

        private final String manager;
        private final ClientQuotaType type;
        private final String group;
        private final String metric;

        Quota(String manager, ClientQuotaType type, String group, String metric) {
            this.manager = manager;
            this.type = type;
            this.group = group;
            this.metric = metric;
        }
    }

    /** Of the client's names, for each sensor: in its own name, in tags, and in JMX. */
    private static final int COPIES_OF_NAMES = 4;

    private final KafkaApis apis;
    private final Requests requests;
    private volatile boolean isOverShare;
    private volatile MetricsReporter reporter;
    private volatile IdleSensors idle;

    KafkaSensors(KafkaApis apis, Requests requests) {
        this.apis = apis;
        this.requests = requests;
    }

    @Override
    public void watch(LongConsumer change) throws ReflectiveOperationException {
        idle = new IdleSensors(apis.metrics());
        for (Quota quota : Quota.values()) {
            callbackOf(quota);
        }
        reporter = new Counter(change);
        apis.metrics().addReporter(reporter);
    }

    @Override
    public void unwatch() {
        isOverShare = false;
        apis.metrics().removeReporter(reporter);
    }

    private static final class Counter implements MetricsReporter {
        private final LongConsumer change;
        /** Guarded by the lock of all metrics. */
        private long bytes;

        Counter(LongConsumer change) {
            this.change = change;
        }

        @Override
        public void init(List<KafkaMetric> metrics) {
            metrics.forEach(this::metricChange);
        }

        @Override
        public void metricChange(KafkaMetric metric) {
            count(metric.metricName(), 1);
        }

        @Override
        public void metricRemoval(KafkaMetric metric) {
            count(metric.metricName(), -1);
        }

        private void count(MetricName name, int sign) {
            if (IdleSensors.isOfClient(name)) {
                add((long) sign * bytesOf(name.tags()));
            } else if (IdleSensors.isOfTelemetry(name)) {
                // All metrics of a client share one bean, and several share a sensor.
                add((long) sign * bytesOf(name.tags()) / 2);
            }
        }

        private void add(long added) {
            bytes += added;
            change.accept(added);
        }

        @Override
        public void close() {
            change.accept(-bytes);
            bytes = 0;
        }

        @Override
        public void configure(Map<String, ?> properties) {
            // Kafka calls this only for reporters that it creates itself.
        }
    }

    private static int bytesOf(Map<String, String> tags) {
        int bytes = ObjectSizes.HERE.sensor();
        for (String name : tags.values()) {
            bytes += name == null ? 0 : COPIES_OF_NAMES * ObjectSizes.ofText(name);
        }
        return bytes;
    }

    @Override
    public Swept removeIdle(int most, long wallMs) throws ReflectiveOperationException {
        return idle.remove(most, wallMs);
    }

    @Override
    public void setOverShare(boolean isOver) {
        isOverShare = isOver;
    }

    @Override
    public int bytesAddedBy(Object request) {
        return bytesAddedBy(request, Quota.BYTES) + bytesAddedBy(request, Quota.TIME);
    }

    int bytesAddedBy(Object request, Quota quota) {
        if (!isOverShare) {
            return 0;
        }
        ClientQuotaCallback callback;
        try {
            callback = callbackOf(quota);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        if (callback == null) {
            return 0;
        }
        RequestContext client = requests.context(request);
        Map<String, String> tags = callback.quotaMetricTags(
                quota.type, client.principal, Objects.requireNonNullElse(client.clientId(), ""));
        boolean hasSensors = apis.metrics().metric(apis.metrics().metricName(quota.metric, quota.group, tags)) != null;
        return hasSensors ? 0 : 2 * bytesOf(tags);
    }

    /** What tells which clients share a sensor. Null if the broker has no quota of this kind. */
    private ClientQuotaCallback callbackOf(Quota quota) throws ReflectiveOperationException {
        Object managers = Reflection.get(apis, "quotas");
        Object manager = Reflection.call(managers, quota.manager);
        // Up to Kafka 3.9, the subclass for requests has another field of this name.
        Class<?> base = Reflection.call(managers, Quota.BYTES.manager).getClass();
        ClientQuotaCallback callback =
                (ClientQuotaCallback) Reflection.field(base, "quotaCallback").get(manager);
        return (Boolean) Reflection.call(manager, "quotasEnabled") ? callback : null;
    }
}
