package io.tollgate.it.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsRequestData;
import org.apache.kafka.common.message.GetTelemetrySubscriptionsResponseData;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each new client asks for telemetry. The sensors of about 20 fill their share. */
@Ci
class TelemetryIT {
    private static final int CLIENTS = 300;
    /** Since Kafka 4.0, the setting replaces the reporter for JMX. */
    private static final String REPORTERS = TelemetryPlugIn.class.getName() + "," + JmxReporter.class.getName();

    /** The first keeps the sensors of closed clients. */
    static Stream<KafkaVersion> versions() {
        return KafkaVersion.supportedWithKraft().stream()
                .filter(one -> one.version().startsWith("3.9.") || one.version().equals(BrokerBuilder.NEWEST));
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("versions")
    void their_sensors_are_counted_and_go(KafkaVersion version, @TempDir Path directory) throws Exception {
        try (BrokerProcess broker = version.guarded("telemetry")
                        .jvmArgument(AgentJar.option(TelemetryPlugIn.class, directory))
                        .property("metric.reporters", REPORTERS)
                        .property(Heap.SHARE, "0.001")
                        .start();
                RawProducer connection = new RawProducer(broker, "", 20_000);
                Jmx jmx = broker.openJmx()) {
            Heap heap = new Heap(broker);
            subscribe(connection);
            assertTrue(heap.get("ClientSensorBytes") > 5_000);
            assertTrue(clientsWithSensors(jmx) > 0);

            for (int i = 0; i < CLIENTS; i++) {
                subscribe(connection);
            }
            Eventually.assertAtMost(heap.get("HeapBudgetBytes") / 4.0, () -> heap.get("ClientSensorBytes"));
            assertTrue(clientsWithSensors(jmx) < CLIENTS / 4);
            heap.assertLine("Tollgate expires idle sensors", "client telemetry");
            assertEquals(0, heap.get("HeapRefusals") + heap.get("Faults"));
        }
    }

    private static void subscribe(RawProducer connection) throws Exception {
        ByteBufferAccessor answer = new ByteBufferAccessor(connection.call(
                ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
                (short) 0,
                new GetTelemetrySubscriptionsRequestData().setClientInstanceId(Uuid.ZERO_UUID)));
        assertEquals(Errors.NONE.code(), new GetTelemetrySubscriptionsResponseData(answer, (short) 0).errorCode());
    }

    private static int clientsWithSensors(Jmx jmx) throws Exception {
        return jmx.keys("kafka.server:type=client-metrics,client_instance_id=*", "client_instance_id")
                .size();
    }
}
