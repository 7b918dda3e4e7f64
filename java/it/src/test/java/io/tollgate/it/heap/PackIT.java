package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * A broker with 128 MB and no setting takes a flood that a stock one could not hold.
 * Each test goes on where the one before has ended.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PackIT {
    private static final int PRODUCERS = 20_000;
    /** Above the IDs that the transactional producers get. */
    private static final long FIRST_ID = 100_000;

    private static final int MAX_BYTES_PER_ENTRY = 16;
    private static final int MAX_PACKED_DESCRIBED = 10_000;
    private static final String LOST = "Tollgate has lost packed producers of ";

    private static final List<Long> OPEN_TRANSACTIONS = new ArrayList<>();
    private static BrokerBuilder builder;
    private static BrokerProcess broker;
    private static Heap heap;
    private static long nextId = FIRST_ID;
    /** Each partition's packed file at the first stop. */
    private static final List<byte[]> STALE = new ArrayList<>();

    @BeforeAll
    static void flood() throws Exception {
        builder = Guarded.broker("pack")
                .heapMb(128)
                // A startup waits for several heartbeats.
                .property("broker.heartbeat.interval.ms", "300");
        broker = builder.start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, PARTITIONS);
        try (BatchSender client = heap.connect(3)) {
            for (String id : List.of("one", "two", "three")) {
                OPEN_TRANSACTIONS.add(Transactional.start(client, id).open());
            }
        }
        addProducers(PRODUCERS);
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    @Test
    @Order(1)
    void the_flood_is_packed_and_the_log_names_its_topic_and_client() throws Exception {
        Eventually.assertAtMost(0, () -> heap.get("HeapUsedBytes") - heap.get("HeapBudgetBytes"));
        long packed = heap.get("PackedEntries");
        long bytes = heap.get("PackedBytes");
        assertTrue(packed >= PRODUCERS * PARTITIONS - heap.entriesIn(1), packed + " entries are packed");
        assertTrue(bytes > packed && bytes <= MAX_BYTES_PER_ENTRY * packed, bytes + " bytes for " + packed);
        heap.assertLine("Tollgate packs producers: ", "WARN", "topic flooded", "user ANONYMOUS", "127.0.0.2");
        assertTrue(Guarded.floods(broker).get(0).contains("user ANONYMOUS, at 127.0.0.2 client.id \"raw\""));
        assertEquals(1, heap.lines("Tollgate packs").size());

        assertEquals(0, heap.get("Unpacked"));
        assertNothingIsLost();
        assertTrue(heap.get("Unpacked") >= PARTITIONS);
    }

    @Test
    @Order(2)
    void describe_producers_shows_all_open_transactions_but_not_all_entries() throws Exception {
        assertEquals(OPEN_TRANSACTIONS, heap.openTransactions());
        int max = MAX_PACKED_DESCRIBED + heap.entriesIn(1) / PARTITIONS;
        int described = heap.producers().size();
        assertTrue(described <= max, described + " entries");
        assertTrue(heap.producers().containsKey(nextId - 1), "the newest is missing");
    }

    @Test
    @Order(3)
    void a_restart_leaves_the_packed_entries_on_disk_and_loses_nothing() throws Exception {
        broker.stop();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            STALE.add(Files.readAllBytes(latestPackedFile(partition).orElseThrow()));
        }
        heap.startAgain(PARTITIONS);
        assertTrue(heap.get("StoredEntries") >= PRODUCERS * PARTITIONS - heap.entriesIn(1));
        assertNothingIsLost();
    }

    @Test
    @Order(4)
    void a_crash_loses_nothing() throws Exception {
        // No snapshot has these.
        addProducers(100);
        broker.kill();
        heap.startAgain(PARTITIONS);
        assertNothingIsLost();
    }

    @Test
    @Order(5)
    void a_crash_and_a_startup_with_a_typo_in_mode_observe_lose_nothing() throws Exception {
        addProducers(100);
        broker.kill();
        Guarded.append(broker, Guarded.MODE, "observe");
        Guarded.append(broker, Guarded.MAX_THROTTLE, "30s");
        heap.startAgain(PARTITIONS);
        heap.assertLine("Tollgate is disabled", "30s: must be");
        heap.assertLine("Tollgate has loaded ", "INFO", " packed entries of " + FLOODED);
        assertNothingIsLost();
    }

    @Test
    @Order(6)
    void a_missing_a_damaged_and_a_stale_file_make_kafka_replay_the_log() throws Exception {
        addProducers(100);
        broker.stop();
        // After the crash, the logs that loaded first fitted, and have no packed file. The file
        // system decides which they are. Partition 0 is left alone: its transactions are open.
        List<Integer> split = new ArrayList<>();
        List<Path> files = new ArrayList<>();
        for (int partition = 1; partition < PARTITIONS; partition++) {
            Optional<Path> file = latestPackedFile(partition);
            if (file.isPresent()) {
                split.add(partition);
                files.add(file.get());
            }
        }
        assertTrue(split.size() >= 3, "only these partitions have a packed file: " + split);
        Files.delete(files.get(0));
        byte[] damaged = Files.readAllBytes(files.get(1));
        damaged[damaged.length / 2] ^= 1;
        Files.write(files.get(1), damaged);
        Files.write(files.get(2), STALE.get(split.get(2)));
        heap.startAgain(PARTITIONS);
        for (int partition : split.subList(0, 3)) {
            heap.assertLine(LOST + FLOODED + "-" + partition, "WARN");
        }
        assertNoRetryIsStored();
    }

    @Test
    @Order(7)
    void the_broker_starts_without_the_agent_and_knows_what_is_open_or_new() throws Exception {
        // Split snapshots share one budget. In mode observe, the logs that a startup has left
        // unpacked keep whole snapshots, and may add another.
        int max = heap.entriesIn(2);
        broker.stop();
        builder.agent(null);
        heap.startAgain(PARTITIONS);

        assertTrue(broker.producerIdCount() <= max, broker.producerIdCount() + " entries");
        assertEquals(OPEN_TRANSACTIONS, heap.openTransactions());
        assertTrue(heap.producers().keySet().stream().allMatch(id -> id >= 0), "Kafka has kept the marker entry");
        long records = heap.records();
        try (BatchSender client = heap.connect(2)) {
            assertEquals(0, client.flood(FLOODED, PARTITIONS, nextId - 100, 100));
        }
        assertEquals(records, heap.records(), "retries were stored twice");
        addProducers(100);
    }

    private static void addProducers(int count) throws IOException {
        try (BatchSender flood = heap.connect(2)) {
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, nextId, count), "refused");
        }
        nextId += count;
    }

    private static long entriesAdded() {
        return (nextId - FIRST_ID) * PARTITIONS + OPEN_TRANSACTIONS.size();
    }

    private static void assertNothingIsLost() throws Exception {
        assertNoRetryIsStored();
        assertEquals(List.of(), heap.lines(LOST));
    }

    /** Sends the first batches again, and a sample of all others. */
    private static void assertNoRetryIsStored() throws Exception {
        assertEquals(entriesAdded(), broker.producerIdCount());
        long records = heap.records();
        try (BatchSender client = heap.connect(2)) {
            assertEquals(new Stored(Errors.NONE, OPEN_TRANSACTIONS.size()), client.send(FLOODED, FIRST_ID, 0));
            assertEquals(0, client.flood(FLOODED, PARTITIONS, FIRST_ID, 20));
            for (long id = nextId - 1; id > FIRST_ID; id -= 499) {
                assertEquals(
                        Errors.NONE, client.send(FLOODED, PARTITIONS, id, 0).error());
            }
        }
        assertEquals(records, heap.records(), "retries were stored twice");
        assertEquals(OPEN_TRANSACTIONS, heap.openTransactions());
        for (String attribute : List.of("HeapRefusals", "Forgotten", "HeapStep", "Faults")) {
            assertEquals(0, heap.get(attribute), attribute);
        }
    }

    private static Optional<Path> latestPackedFile(int partition) throws IOException {
        try (Stream<Path> files = Files.list(broker.data().resolve(FLOODED + "-" + partition))) {
            return files.filter(file -> file.toString().endsWith(".tollgate")).max(Comparator.naturalOrder());
        }
    }
}
