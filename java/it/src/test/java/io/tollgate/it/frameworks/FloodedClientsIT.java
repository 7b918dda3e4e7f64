package io.tollgate.it.frameworks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Log;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * librdkafka, Kafka's Java client and Flink share their user and address with a flood that has
 * brought the heap into danger. The broker has no quota, and its store is blocked. It packs their
 * entries and refuses their new producers, and each of their messages must be in the log once and
 * in order.
 */
@Ci
@NeedsTools
class FloodedClientsIT {
    private static final String LIBRDKAFKA = "confluent-kafka";
    private static final String JAVA = "kafka-clients-4.4.0";
    /** Not all at once, because all of them could then come when a turn is free. */
    private static final ClientProgram.Load LOAD = new ClientProgram.Load(4, 50, 2);

    private static final int RECORDS = 200;
    /** Longer than any refusal here. A shorter one loses records, as the manual says. */
    private static final int FLINK_TIMEOUT_MS = 900_000;

    private static BrokerProcess broker;
    private static TurnTaker flood;

    @BeforeAll
    static void start() throws Exception {
        FutureTask<Void> builds = new FutureTask<>(() -> {
            for (String program : List.of(LIBRDKAFKA, JAVA, "flink")) {
                ClientProgram.build(program);
            }
            return null;
        });
        new Thread(builds, "build-clients").start();
        broker = Guarded.broker("flooded-clients")
                .heapMb(128)
                // 650 transactional IDs bring the heap into danger.
                .property("producer.id.quota.heap.share", "0.001")
                // An ID then gets a turn in about a second. Kafka removes none within the first
                // hour.
                .property("transactional.id.expiration.ms", "20000")
                // The same for a new entry.
                .property("producer.id.expiration.ms", "900000")
                // The newest entries would stay unpacked for longer than these producers live.
                .jvmArgument("-Dtollgate.test.unpacked.bytes=0")
                .start();
        flood = new TurnTaker(broker);
        flood.untilRefused();
        builds.get();
    }

    @AfterAll
    static void end() {
        if (flood != null) {
            flood.close();
        }
        if (broker != null) {
            broker.close();
        }
    }

    @ParameterizedTest(name = "{0}, {1}")
    @CsvSource({LIBRDKAFKA + ",advised", LIBRDKAFKA + ",transactions", JAVA + ",advised", JAVA + ",transactions"})
    void a_client_delivers_each_message_once_and_in_order(String program, String mode) throws Exception {
        String topic = "flooded-" + program + "-" + mode;
        long unpackedBefore = total("Unpacked");
        assertRefusedAndPacked(topic, LOAD.producers(), mode.equals("transactions"), () -> {
            ClientRun.of(broker, program, mode, topic, LOAD).assertAllInLog();
            return null;
        });
        // The flood uses no ID twice, so these were the client's entries.
        long unpacked = total("Unpacked") - unpackedBefore;
        ClientRun.tell("%s: Kafka looked up %d packed entries", topic, unpacked);
        assertTrue(unpacked > 0, "no producer wrote on after its entry was packed");
    }

    @Test
    void flink_delivers_each_record_once_and_in_order() throws Exception {
        String topic = "flooded-flink";
        broker.createTopic(topic, 1);
        assertRefusedAndPacked(topic, 2, true, () -> {
            try (Job job = Job.start("flink", broker, topic, RECORDS, FLINK_TIMEOUT_MS)) {
                job.awaitSuccess();
            }
            return null;
        });
        List<Integer> log =
                Log.read(broker, topic, 1).stream().map(Integer::valueOf).toList();
        // Each of the two subtasks writes one half of the numbers.
        int half = RECORDS / 2;
        assertEquals(range(0, half), log.stream().filter(n -> n < half).toList());
        assertEquals(range(half, RECORDS), log.stream().filter(n -> n >= half).toList());
    }

    private static void assertRefusedAndPacked(
            String topic, int leastProducers, boolean isTransactional, Callable<?> client) throws Exception {
        long refusals = flood.beside(client, isTransactional);
        int entries = Log.producerIds(broker, topic);
        ClientRun.tell("%s: %d requests refused, %d entries", topic, refusals, entries);
        assertTrue(refusals > 0, "the client was not refused");
        assertTrue(entries >= leastProducers, "only " + entries + " entries");
        // If the broker has no unpacked entry, the client's are packed, too.
        Eventually.assertEquals(0L, () -> broker.producerIdCount() - total("PackedEntries"));
        for (String counter : List.of("Throttled", "Forgotten", "Faults")) {
            assertEquals(0, total(counter), counter);
        }
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static long total(String attribute) throws Exception {
        return Guarded.total(broker, attribute);
    }
}
