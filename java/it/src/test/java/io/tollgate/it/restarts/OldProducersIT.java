package io.tollgate.it.restarts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Restarts a broker with a quota that is far smaller than its number of producers. */
@Ci
class OldProducersIT {
    /** New producer IDs per hour. No further token comes while this test runs. */
    private static final int RATE = 5;

    /** The number of simulated producers that keep writing to the same partition. */
    private static final int ACTIVE = Size.of(100, 2_000);
    /** The number of real KafkaProducers. They keep writing to the same partition, too. */
    private static final int REAL = Size.of(2, 20);
    /** The number of producers in each other group. */
    private static final int EACH = 10;

    private static final int PARTITIONS = 4;

    // The first ID of each group of producers.
    private static final long TO_OTHER_PARTITION = 1_000;
    private static final long TO_OTHER_TOPIC = 2_000;
    private static final long WITH_OLD_RECORDS = 3_000;
    private static final long NEW = 4_000;
    private static final long FIRST_ACTIVE = 1_000_000;

    private final List<KafkaProducer<String, String>> real = new ArrayList<>();

    @AfterEach
    void closeProducers() {
        real.forEach(producer -> producer.close(Duration.ZERO));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
    void old_producers_pass_for_free_wherever_they_write_and_however_old_their_records_are(KafkaVersion version)
            throws Exception {
        try (BrokerProcess broker = version.guarded("old-producers")
                .property(Guarded.MAX_THROTTLE, "1")
                .start()) {
            startProducers(broker);
            assertEquals(ACTIVE + REAL + 3 * EACH, broker.producerIdCount());
            restartWithQuota(broker);

            // The agent has to look a producer up only for the first of these batches.
            sendFromActive(broker, 1);
            sendFromActive(broker, 2);
            assertEquals(0, Guarded.total(broker, "Throttled"));
            assertEquals(0, Guarded.total(broker, "Admitted"), "none was charged");
            assertEquals(ACTIVE + REAL + 2 * EACH, broker.producerIdCount(), "Kafka drops the IDs with old records");

            useUpQuotaAndSendFromOthers(broker);
            assertEquals(RATE, Guarded.total(broker, "Admitted"));
            assertEquals(0, Guarded.total(broker, "Faults"));

            broker.stop();
            assertEquals(Outcome.STOPPED, broker.outcome());
            assertOnlyStartsAreLogged(Guarded.lines(broker));
        }
    }

    private void startProducers(BrokerProcess broker) throws Exception {
        broker.createTopic("orders", PARTITIONS);
        broker.createTopic("invoices", 1);
        for (int i = 0; i < REAL; i++) {
            real.add(new KafkaProducer<>(Producers.settings(broker, "", Map.of())));
        }
        sendFromActive(broker, 0);
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
            assertEquals(0, client.flood("orders", 1, TO_OTHER_PARTITION, EACH));
            assertEquals(0, client.flood("orders", 1, TO_OTHER_TOPIC, EACH));
            client.setClockAhead(-Duration.ofDays(2).toMillis());
            assertEquals(0, client.flood("orders", 1, WITH_OLD_RECORDS, EACH));
        }
    }

    private static void restartWithQuota(BrokerProcess broker) throws Exception {
        broker.stop();
        Guarded.append(broker, Guarded.RATE, Integer.toString(RATE));
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, "orders", PARTITIONS);
            Topics.awaitLeaders(admin, "invoices", 1);
        }
    }

    private void sendFromActive(BrokerProcess broker, int sequence) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 30_000)) {
            for (int i = 0; i < ACTIVE; i++) {
                RawProducer.Answer answer =
                        raw.send("orders", i % PARTITIONS, 1, FIRST_ACTIVE + i, (short) 0, sequence, (short) 1);
                assertEquals(new RawProducer.Answer(Errors.NONE, 0), answer, "producer " + i + ", batch " + sequence);
            }
        }
        for (KafkaProducer<String, String> producer : real) {
            producer.send(new ProducerRecord<>("orders", 0, null, "value")).get();
        }
    }

    private static void useUpQuotaAndSendFromOthers(BrokerProcess broker) throws Exception {
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
            assertEquals(EACH - RATE, client.flood("orders", 1, NEW, EACH), "refused");
            for (int i = 0; i < EACH; i++) {
                assertEquals(
                        Errors.NONE,
                        client.connection()
                                .send("orders", 1, 1, TO_OTHER_PARTITION + i, (short) 0, 0, (short) 1)
                                .error());
                assertEquals(
                        Errors.NONE,
                        client.send("invoices", TO_OTHER_TOPIC + i, 0).error());
                assertEquals(
                        Errors.NONE,
                        client.send("orders", WITH_OLD_RECORDS + i, 1).error());
            }
        }
    }

    private static void assertOnlyStartsAreLogged(List<String> lines) {
        String guards = "Tollgate guards this broker: mode enforce, ";
        assertEquals(2, lines.size(), "one line per start, none per shutdown: " + lines);
        assertTrue(lines.get(0).contains(guards + "no default quota, window 3600 s in 4 layers"), lines.get(0));
        assertTrue(
                lines.get(1).contains(guards + "default quota " + RATE + " new producer IDs per hour"), lines.get(1));
    }
}
