package io.tollgate.it.heap;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.server.telemetry.ClientTelemetryReceiver;

/** With this reporter, a broker offers client telemetry. It throws away what it gets. */
@SuppressWarnings({"deprecation", "removal"}) // Kafka 3.9 has only this interface.
public final class TelemetryPlugIn implements MetricsReporter, org.apache.kafka.server.telemetry.ClientTelemetry {
    public static void premain(String options) {
        // It is an agent only to get onto the broker's class path.
    }

    @Override
    public ClientTelemetryReceiver clientReceiver() {
        return (context, payload) -> {};
    }

    @Override
    public void configure(Map<String, ?> settings) {}

    @Override
    public void init(List<KafkaMetric> metrics) {}

    @Override
    public void metricChange(KafkaMetric metric) {}

    @Override
    public void metricRemoval(KafkaMetric metric) {}

    @Override
    public void close() {}
}
