package io.tollgate.it.quotas;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests that stored quotas and active producers survive restarts with the agent and without it. */
@Ci
class StoredQuotasIT {
    private static long lastPid = 1_000_000;

    /** How many new producer IDs pass at once, at most 20. No token comes while this runs. */
    private static int admits(BrokerProcess broker, String user) throws Exception {
        try (RawProducer raw = new RawProducer(broker, user, 20_000)) {
            int admitted = 0;
            while (admitted < 20 && raw.send("stored", 1, ++lastPid).error() == Errors.NONE) {
                admitted++;
            }
            return admitted;
        }
    }

    /** Three producers of one user that keep running over all restarts. */
    private static final class Carol implements AutoCloseable {
        private static final int PRODUCERS = 3;
        private final BrokerProcess broker;
        private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
        private int sent;

        Carol(BrokerProcess broker) {
            this.broker = broker;
            for (int i = 0; i < PRODUCERS; i++) {
                producers.add(new KafkaProducer<>(Producers.settings(broker, "carol", Map.of())));
            }
        }

        void send() throws Exception {
            for (int n = 0; n < PRODUCERS; n++) {
                producers.get(n).send(new ProducerRecord<>("carols", 0, null, n + ":" + sent)).get(60, TimeUnit.SECONDS);
            }
            sent++;
        }

        /**
         * Asserts that the producers are served after a restart, and neither charged nor refused.
         */
        void assertGoesOnUncharged() throws Exception {
            send();
            assertEquals(0, Guarded.of(broker, "carol", "Admitted"));
            assertEquals(0, Guarded.of(broker, "carol", "Throttled"));
            assertEquals(PRODUCERS, Guarded.of(broker, "carol", "LivePids"));
        }

        void assertAllIsThereOnce() {
            Log.assertExactlyOnceInOrder(Log.read(broker, "carols", 1), PRODUCERS, sent);
        }

        @Override
        public void close() {
            producers.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    private static Object total(BrokerProcess broker, String attribute) throws Exception {
        return broker.attribute(Guarded.TOTALS, attribute);
    }

    @Test
    void stored_quotas_survive_restarts_with_and_without_the_agent() throws Exception {
        BrokerBuilder settings = Guarded.broker("stored").property(Guarded.RATE, "3").property(Guarded.MAX_USERS, "3")
                .property(Guarded.MAX_THROTTLE, "1").users("alice", "bob", "carol");
        try (BrokerProcess broker = settings.start(); Carol carol = new Carol(broker)) {
            QuotaAdmin quotas = new QuotaAdmin(broker);
            broker.createTopic("stored", 1);
            broker.createTopic("carols", 1);
            carol.send();
            quotas.set(QuotaAdmin.user("alice"), 5);
            quotas.set(QuotaAdmin.DEFAULT_USER, 4);
            Map<Map<String, String>, Double> both = Map.of(QuotaAdmin.user("alice"), 5.0, QuotaAdmin.DEFAULT_USER, 4.0);
            assertEquals(both, quotas.stored());

            broker.restart();
            Eventually.assertEquals(1L, () -> total(broker, "OwnQuotas"));
            assertEquals(4.0, total(broker, "DefaultQuotaPerHour"));
            assertEquals(5, admits(broker, "alice"));
            assertEquals(4, admits(broker, "bob"));
            carol.assertGoesOnUncharged();
            assertEquals(0L, total(broker, "Faults"));

            // Restart without the agent.
            broker.stop();
            settings.agent(null);
            String before = broker.log();
            broker.start();
            assertEquals(20, admits(broker, "alice"));
            carol.send();
            assertEquals(both, quotas.stored());
            List<String> warnings = broker.log().substring(before.length()).lines().filter(line -> line.contains("unexpected quota key"))
                    .map(line -> line.replaceFirst("^\\[[^]]*] ", "")).distinct().sorted().toList();
            assertEquals(List.of(
                    "WARN Ignoring unexpected quota key producer_ids_rate for entity DefaultUserEntity (kafka.server.metadata.ClientQuotaMetadataManager)",
                    "WARN Ignoring unexpected quota key producer_ids_rate for entity UserEntity(alice) (kafka.server.metadata.ClientQuotaMetadataManager)"),
                    warnings);
            assertEquals("Invalid configuration key producer_ids_rate", assertThrows(InvalidRequestException.class,
                    () -> quotas.set(QuotaAdmin.user("alice"), 6)).getMessage());
            quotas.alter(QuotaAdmin.user("alice"), "producer_byte_rate", 1e9);
            quotas.remove(QuotaAdmin.DEFAULT_USER);
            assertEquals(Map.of(QuotaAdmin.user("alice"), 5.0), quotas.stored());

            // Restart with the agent again.
            broker.stop();
            settings.agent(BuildTree.agentJar());
            broker.start();
            Eventually.assertEquals(1L, () -> total(broker, "OwnQuotas"));
            assertEquals(3.0, total(broker, "DefaultQuotaPerHour"), "the default in the broker's settings");
            assertEquals(5, admits(broker, "alice"));
            assertEquals(3, admits(broker, "bob"));
            carol.assertGoesOnUncharged();
            carol.assertAllIsThereOnce();

            // The broker has room for three users.
            for (String user : List.of("u1", "u2", "u3")) {
                quotas.set(QuotaAdmin.user(user), 7);
            }
            Eventually.assertEquals(1L, () -> total(broker, "RefusedQuotas"));
            assertEquals(3L, total(broker, "OwnQuotas"));
            assertEquals(1, quotas.lines().stream().filter(line -> line.startsWith("Tollgate cannot apply producer_ids_rate of user u3:"
                    + " too many users have a quota of their own.")).count());
            quotas.remove(QuotaAdmin.user("u1"));
            Eventually.assertEquals(0L, () -> total(broker, "RefusedQuotas"));
            assertEquals(3L, total(broker, "OwnQuotas"));
            assertEquals(0L, total(broker, "Faults"));
        }
    }
}
