package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Ports;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/**
 * Quotas in ZooKeeper, on the oldest supported version. The broker has a second listener for its
 * controller, as large clusters have, and with it a second KafkaApis.
 */
@Ci
class ZooKeeperIT {
    /** Kafka encodes it in ZooKeeper. */
    private static final String BOB = "CN=Bób *+%/1";

    private static final Map<String, String> ALICE_APP = Map.of("user", "alice", "client-id", "app 1");
    private static long lastPid;

    /** How many new producer IDs pass at once, at most 20. */
    private static int admits(BrokerProcess broker, String user) throws Exception {
        return admits(broker, user, "raw");
    }

    private static int admits(BrokerProcess broker, String user, String clientId) throws Exception {
        try (RawProducer raw = new RawProducer(broker, user, 20_000)) {
            raw.setClientId(clientId);
            int admitted = 0;
            while (admitted < 20 && raw.send("zookeeper", 1, ++lastPid).error() == Errors.NONE) {
                admitted++;
            }
            return admitted;
        }
    }

    private static void restart(BrokerProcess broker) throws Exception {
        broker.restart();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, "zookeeper", 1);
        }
    }

    private static void setPassword(BrokerProcess broker) throws Exception {
        try (Admin admin = broker.admin()) {
            admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                            BOB, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096), "secret")))
                    .all()
                    .get(30, TimeUnit.SECONDS);
        }
    }

    private static void assertOnlyKafkasQuotasStartSensors(BrokerProcess broker, QuotaAdmin quotas) throws Exception {
        quotas.set(ALICE_APP, 7);
        Eventually.assertEquals(1, () -> quotas.lines().size());
        assertFalse(getsSensors(broker, "beside-our-quota"));
        quotas.remove(ALICE_APP);
        Eventually.assertEquals(2, () -> quotas.lines().size());
        assertFalse(getsSensors(broker, "after-our-quota"));
        quotas.alter(ALICE_APP, "producer_byte_rate", 1e9);
        Eventually.assertEquals(true, () -> getsSensors(broker, "beside-kafkas-quota"));
        quotas.alter(ALICE_APP, "producer_byte_rate", null);
    }

    /** Whether Kafka keeps sensors for a client of bob that writes without a producer ID. */
    private static boolean getsSensors(BrokerProcess broker, String clientId) throws Exception {
        try (RawProducer raw = new RawProducer(broker, BOB, 20_000);
                Jmx jmx = broker.openJmx()) {
            raw.setClientId(clientId);
            assertEquals(
                    Errors.NONE,
                    raw.send("zookeeper", 0, 1, -1, (short) -1, -1, (short) 1).error());
            return jmx.readAll("kafka.server:type=Produce,client-id=" + clientId + ",*") > 0;
        }
    }

    @Test
    void quotas_hold_for_their_users_and_survive_restarts() throws Exception {
        BrokerBuilder settings = Guarded.broker("zookeeper")
                .kafka(KafkaVersion.ends().get(1).version())
                .zooKeeper()
                .property(Guarded.RATE, "3")
                .property(Guarded.MAX_THROTTLE, "1")
                .users("alice", BOB, "carol");
        try (BrokerProcess broker = settings.build()) {
            int control = Ports.free();
            settings.property("listeners", "CLIENT://127.0.0.1:" + broker.port() + ",CONTROL://127.0.0.1:" + control)
                    .property(
                            "advertised.listeners",
                            "CLIENT://127.0.0.1:" + broker.port() + ",CONTROL://127.0.0.1:" + control)
                    .property("listener.security.protocol.map", "CLIENT:SASL_PLAINTEXT,CONTROL:PLAINTEXT")
                    .property("control.plane.listener.name", "CONTROL");
            broker.start();
            broker.createTopic("zookeeper", 1);
            QuotaAdmin quotas = new QuotaAdmin(broker);
            assertOnlyKafkasQuotasStartSensors(broker, quotas);
            new ClientEntities(broker, "zookeeper").assertEachHoldsOrIsRejected();
            quotas.set(QuotaAdmin.user("alice"), 5);
            quotas.set(QuotaAdmin.user(BOB), 4);
            quotas.set(QuotaAdmin.DEFAULT_USER, 6);
            quotas.set(ALICE_APP, 7);
            Map<Map<String, String>, Double> all = Map.of(
                    QuotaAdmin.user("alice"),
                    5.0,
                    QuotaAdmin.user(BOB),
                    4.0,
                    QuotaAdmin.DEFAULT_USER,
                    6.0,
                    ALICE_APP,
                    7.0);
            assertEquals(all, quotas.stored());

            restart(broker);
            assertEquals(5, admits(broker, "alice"));
            assertEquals(7, admits(broker, "alice", "app 1"));
            assertEquals(4, admits(broker, BOB));
            assertEquals(6, admits(broker, "carol"));
            assertEquals(
                    2,
                    Guarded.lines(broker).stream()
                            .filter(line -> line.contains("Tollgate guards this broker"))
                            .count(),
                    "one line for each start");

            // Another quota of the same user leaves this one as it is.
            quotas.alter(QuotaAdmin.user(BOB), "producer_byte_rate", 1e9);
            quotas.remove(QuotaAdmin.user("alice"));
            Eventually.assertEquals(1L, () -> broker.attribute(Guarded.TOTALS, "OwnQuotas"));
            quotas.remove(QuotaAdmin.DEFAULT_USER);
            Eventually.assertEquals(3.0, () -> broker.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            assertEquals(0L, Guarded.total(broker, "Faults"));

            // Without the agent, Kafka accepts no change to a user who has this quota.
            settings.agent(null);
            restart(broker);
            assertEquals(20, admits(broker, "alice"));
            assertThrows(ApiException.class, () -> quotas.alter(QuotaAdmin.user(BOB), "producer_byte_rate", 2e9));
            assertThrows(InvalidRequestException.class, () -> quotas.set(QuotaAdmin.user(BOB), 6));
            assertThrows(ExecutionException.class, () -> setPassword(broker));
            quotas.remove(QuotaAdmin.user(BOB));
            setPassword(broker);
            quotas.alter(QuotaAdmin.user(BOB), "producer_byte_rate", 2e9);
        }
    }
}
