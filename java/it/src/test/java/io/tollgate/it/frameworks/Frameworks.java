package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Jobs with exactly-once delivery lose and double nothing, although no token comes while they run.
 * There are two brokers, so that a partition's leader is not always the coordinator.
 */
class Frameworks {
    private static final int BROKERS = 2;
    private static final int RECORDS = 300;
    private static BrokerCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        ClientProgram.build("flink");
        ClientProgram.build("kafka-streams");
        cluster = BrokerCluster.start(
                BROKERS,
                id -> Guarded.broker("frameworks-" + id)
                        .property(Guarded.RATE, "1")
                        .property("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500"));
        cluster.createTopic("spent", 1);
        for (int id = 1; id <= BROKERS; id++) {
            try (RawProducer raw = new RawProducer(cluster.node(id), "", 60_000)) {
                assertEquals(
                        Errors.NONE,
                        raw.send("spent", id - 1, 1, 1_000_000 + id, (short) 0, 0, (short) 1)
                                .error());
            }
        }
    }

    @AfterAll
    static void end() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @ParameterizedTest(name = "with a timeout of {0} ms")
    @ValueSource(ints = {10_000, 60_000, 900_000})
    void flink_delivers_each_record_once(int timeoutMs) throws Exception {
        assertDelivers("flink", timeoutMs);
    }

    @ParameterizedTest(name = "with a timeout of {0} ms")
    @ValueSource(ints = {10_000, 60_000, 900_000})
    void kafka_streams_delivers_each_record_once(int timeoutMs) throws Exception {
        String input = topic("kafka-streams", timeoutMs) + "-input";
        cluster.createTopic(input, 1);
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(Producers.settings(cluster.node(1), "", Map.of("enable.idempotence", "false")))) {
            for (int number = 0; number < RECORDS; number++) {
                producer.send(new ProducerRecord<>(input, number % BROKERS, null, Integer.toString(number)))
                        .get();
            }
        }
        assertDelivers("kafka-streams", timeoutMs);
    }

    private static String topic(String program, int timeoutMs) {
        return program + "-" + timeoutMs;
    }

    private void assertDelivers(String program, int timeoutMs) throws Exception {
        String topic = topic(program, timeoutMs);
        cluster.createTopic(topic, 1);
        long throttled = total("Throttled");
        long passed = total("UnchargedTransactionalIds");
        try (Job job = Job.start(program, cluster.node(1), topic, RECORDS, timeoutMs)) {
            job.awaitSuccess();
        }

        List<Integer> delivered = Log.read(cluster.node(1), topic, BROKERS).stream()
                .map(Integer::valueOf)
                .sorted()
                .toList();
        assertEquals(IntStream.range(0, RECORDS).boxed().toList(), delivered);
        for (int id = 1; id <= BROKERS; id++) {
            assertFalse(cluster.node(id).log().contains("due to timeout"), "Kafka has aborted a transaction");
        }
        assertTrue(total("Throttled") > throttled, "it was not over the quota");
        assertEquals(0, total("Faults"));
        System.out.printf(
                "%s, timeout %d s: %d records once; %d refusals, %d producers passed after their wait%n",
                program,
                timeoutMs / 1_000,
                delivered.size(),
                total("Throttled") - throttled,
                total("UnchargedTransactionalIds") - passed);
    }

    private static long total(String attribute) throws Exception {
        long total = 0;
        for (int id = 1; id <= BROKERS; id++) {
            total += Guarded.total(cluster.node(id), attribute);
        }
        return total;
    }
}
