package io.tollgate.it.restarts;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import java.time.Duration;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Producers that were there before a restart pass, although the quota is used up. */
@Ci
class OldProducersIT {
    private static final int EACH = 10;
    private static final long TO_OTHER_PARTITION = 1_000;
    private static final long TO_OTHER_TOPIC = 2_000;
    private static final long WITH_OLD_RECORDS = 3_000;
    private static final long NEW = 4_000;

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
    void wherever_they_write_next_and_however_old_their_records_are(KafkaVersion version) throws Exception {
        try (BrokerProcess broker = version.guarded("old-producers")
                .property(Guarded.MAX_THROTTLE, "1")
                .start()) {
            broker.createTopic("orders", 2);
            broker.createTopic("invoices", 1);
            try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
                assertEquals(0, client.flood("orders", 1, TO_OTHER_PARTITION, EACH));
                assertEquals(0, client.flood("orders", 1, TO_OTHER_TOPIC, EACH));
                client.setClockAhead(-Duration.ofDays(2).toMillis());
                assertEquals(0, client.flood("orders", 1, WITH_OLD_RECORDS, EACH));
            }
            broker.stop();
            Guarded.append(broker, Guarded.RATE, "1");
            broker.start();
            try (Admin admin = broker.admin()) {
                Topics.awaitLeaders(admin, "orders", 2);
                Topics.awaitLeaders(admin, "invoices", 1);
            }
            assertEquals(2 * EACH, broker.producerIdCount(), "Kafka drops the IDs with old records");

            try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
                assertEquals(EACH - 1, client.flood("orders", 1, NEW, EACH));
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
            assertEquals(1, Guarded.total(broker, "Admitted"));
            assertEquals(0, Guarded.total(broker, "Faults"));
        }
    }
}
