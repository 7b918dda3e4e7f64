package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Ports;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two brokers of a cluster in one JVM, as tests embed them. */
@Release
class OneJvmIT {
    private static final int ENOUGH = 50;
    private static long lastPid;

    /** How many new producer IDs the broker admits at once. Stops at {@link #ENOUGH}. */
    private static int admits(BrokerProcess broker, String topic) throws Exception {
        for (int admitted = 0; admitted < ENOUGH; admitted++) {
            // Kafka mutes a refused connection, so each ID has its own.
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                Errors error = raw.send(topic, 1, ++lastPid).error();
                if (error == Errors.REQUEST_TIMED_OUT) {
                    return admitted;
                }
                assertEquals(Errors.NONE, error);
            }
        }
        return ENOUGH;
    }

    @ParameterizedTest
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void each_broker_keeps_its_own_quota_and_a_live_change_reaches_all(KafkaVersion version) throws Exception {
        String clusterId = Uuid.randomUuid().toString();
        int controllerPort = Ports.free();
        BrokerProcess two = version.guarded("guest").clusterId(clusterId).roles("broker").property("node.id", "2")
                .property("controller.quorum.voters", "1@127.0.0.1:" + controllerPort).property(Guarded.RATE, "7").build();
        try (two; BrokerProcess one = version.guarded("host").clusterId(clusterId).controllerPort(controllerPort)
                .property(Guarded.RATE, "3").guest(two).start(); Admin admin = one.admin()) {
            Eventually.assertEquals(2, () -> admin.describeCluster().nodes().get(30, TimeUnit.SECONDS).size());
            Topics.create(admin, "one", Map.of(0, List.of(1)), 1);
            Topics.create(admin, "two", Map.of(0, List.of(2)), 1);
            assertEquals(3, admits(one, "one"));
            assertEquals(7, admits(two, "two"));

            new QuotaAdmin(one).set(QuotaAdmin.DEFAULT_USER, 1e9);
            try (Jmx jmx = one.openJmx()) {
                for (String bean : List.of(Guarded.TOTALS, Guarded.TOTALS + ",instance=2")) {
                    Eventually.assertEquals(1e9, () -> jmx.attribute(bean, "DefaultQuotaPerHour"));
                    assertEquals(0L, jmx.attribute(bean, "Faults"));
                }
            }
            assertEquals(ENOUGH, admits(one, "one"));
            assertEquals(ENOUGH, admits(two, "two"));
            assertEquals(2, Guarded.lines(one).stream().filter(line -> line.contains("Tollgate guards this broker")).count());
        }
    }
}
