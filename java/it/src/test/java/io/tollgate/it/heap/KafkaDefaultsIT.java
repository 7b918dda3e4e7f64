package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.PartitionFiles;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * A broker with Kafka's default settings and 256 MB, of which the log cleaner takes half. Each test
 * goes on where the one before has ended.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Ci
class KafkaDefaultsIT {
    private static final int HEAP_MB = 256;
    private static final int FULL_PARTITIONS = 4;
    /** In each of those. Unpacked, they would take 170 MB. */
    private static final int ON_DISK = 160_000;

    private static final int PRODUCERS = 12_000;
    private static final long FIRST_ID = 100_000;

    private static BrokerBuilder builder;
    private static BrokerProcess broker;
    private static Heap heap;

    @BeforeAll
    static void start() throws Exception {
        builder = Guarded.broker("defaults")
                .kafkaDefaults()
                .heapMb(HEAP_MB)
                .jvmArgument("-Xms" + HEAP_MB + "m")
                // These only shorten the test's waits.
                .property("broker.heartbeat.interval.ms", "300")
                .property("log.cleaner.backoff.ms", "200");
        broker = builder.start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, PARTITIONS);
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    private static void assertNothingIsLost() throws Exception {
        assertEquals(Outcome.RUNNING, broker.outcome());
        for (String counter : new String[] {"Forgotten", "HeapRefusals", "Faults"}) {
            assertEquals(0, heap.get(counter), counter);
        }
        try (BatchSender client = heap.connect(2)) {
            assertEquals(new Stored(Errors.NONE, 0), client.send(FLOODED, PartitionFiles.idAt(0), 0));
        }
    }

    /** Kafka asks for the cleaner's buffer in one piece, after the logs have loaded. */
    @Test
    @Order(1)
    void the_broker_starts_from_a_flood_that_a_stock_broker_left() throws Exception {
        broker.stop();
        for (int partition = 0; partition < FULL_PARTITIONS; partition++) {
            try (PartitionFiles files = new PartitionFiles(broker, FLOODED, partition)) {
                files.addProducers(ON_DISK);
            }
        }
        Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
        heap.startAgain(PARTITIONS);
        assertEquals(FULL_PARTITIONS * ON_DISK, broker.producerIdCount());
        assertNothingIsLost();
    }

    @Test
    @Order(2)
    void the_cleaner_works_with_the_buffer_that_was_held_for_it() throws Exception {
        Map<String, String> compacted =
                Map.of("cleanup.policy", "compact", "segment.ms", "60000", "min.cleanable.dirty.ratio", "0");
        try (Admin admin = broker.admin()) {
            Topics.create(admin, new NewTopic("table", 1, (short) 1).configs(compacted), 1);
        }
        try (BatchSender client = heap.connect(2)) {
            for (int sequence = 0; sequence < 1_000; sequence++) {
                client.setKey("key-" + sequence % 100);
                assertEquals(Errors.NONE, client.send("table", 1, sequence).error());
            }
            // This record begins a new segment, so the cleaner takes the first one.
            client.setClockAhead(Duration.ofMinutes(10).toMillis());
            assertEquals(Errors.NONE, client.send("table", 1, 1_000).error());
        }
        Eventually.assertEquals(101, () -> Log.read(broker, "table", 1).size());
    }

    @Test
    @Order(3)
    void a_further_flood_and_a_crash_lose_nothing() throws Exception {
        try (BatchSender client = heap.connect(2)) {
            assertEquals(0, client.flood(FLOODED, PARTITIONS, FIRST_ID, PRODUCERS));
        }
        broker.kill();
        heap.startAgain(PARTITIONS);
        assertRetriesAreRecognised();
    }

    @Test
    @Order(4)
    void without_the_native_library_the_broker_still_loads_and_packs_all() throws Exception {
        broker.stop();
        builder.jvmArgument("-Dtollgate.native.path=" + broker.data().resolve("missing.so"));
        heap.startAgain(PARTITIONS);
        assertEquals("engine", broker.attribute(Guarded.TOTALS, "PartsOffNames"));

        long packed = heap.get("PackedEntries");
        try (BatchSender client = heap.connect(2)) {
            assertEquals(0, client.flood(FLOODED, PARTITIONS, FIRST_ID + PRODUCERS, PRODUCERS));
        }
        assertTrue(heap.get("PackedEntries") > packed);
        heap.assertLine("Tollgate packs producers: ", "topic flooded", "cannot tell which clients");
        assertRetriesAreRecognised();
    }

    @Test
    @Order(5)
    void without_the_native_library_entries_still_move_to_disk() throws Exception {
        heap.set(Heap.SHARE, 0.004);
        heap.awaitStore();
        assertRetriesAreRecognised();
    }

    private static void assertRetriesAreRecognised() throws Exception {
        try (BatchSender client = heap.connect(2)) {
            heap.assertRecognised(client, FIRST_ID, 100);
        }
        assertNothingIsLost();
    }
}
