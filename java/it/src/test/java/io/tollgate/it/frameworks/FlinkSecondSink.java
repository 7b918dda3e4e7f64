package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.Log;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A Flink job has an exactly-once sink and an at-least-once sink. The second waits for a token for
 * longer than the transactions of the first may stay open. Only its delivery timeout differs between
 * the two tests.
 */
class FlinkSecondSink {
    private static final int RECORDS = 300;
    private static final List<Integer> ALL = IntStream.range(0, RECORDS).boxed().toList();
    private static final int TRANSACTION_TIMEOUT_MS = 30_000;

    private BrokerProcess broker;

    @BeforeEach
    void startWithoutTokens() throws Exception {
        ClientProgram.build("flink");
        broker = Guarded.broker("second-sink")
                .property(Guarded.RATE, "1")
                .property("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500")
                .start();
        broker.createTopic("spent", 1);
        try (BatchSender sender = new BatchSender(broker, "", "127.0.0.1")) {
            assertTrue(sender.send("spent", 1_000_000, 0).passed());
        }
    }

    @AfterEach
    void end() {
        if (broker != null) {
            broker.close();
        }
    }

    /** The loss that the manual warns of. It also shows that the other test can fail. */
    @Test
    void a_delivery_timeout_above_the_transaction_timeout_loses_records() throws Exception {
        String topic = "long-delivery";
        try (Job job = start(topic, 20 * TRANSACTION_TIMEOUT_MS)) {
            job.await("Kafka aborts a transaction", () -> broker.log().contains("due to timeout"));
            raiseQuota();
            job.awaitSuccess();
        }
        List<Integer> delivered = read(topic);
        assertTrue(delivered.size() < RECORDS, "nothing was lost, so the manual's warning is out of date");
        assertEquals(delivered.stream().distinct().toList(), delivered);
        assertCopied(topic);
        System.out.printf(
                "flink, second sink waits: %d records once; %d lost%n", delivered.size(), RECORDS - delivered.size());
    }

    @Test
    void a_delivery_timeout_below_the_transaction_timeout_loses_nothing() throws Exception {
        String topic = "short-delivery";
        try (Job job = start(topic, TRANSACTION_TIMEOUT_MS / 3)) {
            job.await("the second sink gives up", () -> job.output().contains("record(s) for " + topic + "-copy"));
            // A transaction that was open then has timed out after this, unless Flink has ended it.
            Thread.sleep(TRANSACTION_TIMEOUT_MS);
            assertEquals(List.of(), read(topic + "-copy"), "the second sink has passed without a token");
            raiseQuota();
            job.awaitSuccess();
        }
        assertEquals(ALL, read(topic));
        assertCopied(topic);
        System.out.printf("flink, second sink gives up in time: %d records once; 0 lost%n", RECORDS);
    }

    private Job start(String topic, int deliveryTimeoutMs) throws Exception {
        broker.createTopic(topic, 1);
        broker.createTopic(topic + "-copy", 1);
        return Job.start("flink", broker, topic, RECORDS, TRANSACTION_TIMEOUT_MS, deliveryTimeoutMs);
    }

    private void raiseQuota() throws Exception {
        new QuotaAdmin(broker).set(QuotaAdmin.DEFAULT_USER, 360_000);
    }

    private void assertCopied(String topic) throws Exception {
        assertEquals(ALL, read(topic + "-copy").stream().distinct().toList());
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    private List<Integer> read(String topic) {
        return Log.read(broker, topic, 1).stream()
                .map(Integer::valueOf)
                .sorted()
                .toList();
    }
}
