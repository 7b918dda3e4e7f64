package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.PartitionFiles;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Starts with one partition whose state would fill a heap of 128 MB if it were not packed. */
@Ci
class HeapStartIT {
    private static final int HEAP_MB = 128;

    private static BrokerProcess broker;
    private static Heap heap;

    @BeforeAll
    static void start() throws Exception {
        broker = Guarded.broker("heap-start")
                .heapMb(HEAP_MB)
                .property("broker.heartbeat.interval.ms", "300")
                .start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, 1);
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    @BeforeEach
    void stop() throws Exception {
        broker.stop();
    }

    @Test
    void a_snapshot_that_is_larger_than_the_heap_loads() throws Exception {
        int producers = 3_000_000;
        try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
            files.addCompactedProducers(producers);
            assertTrue(Files.size(files.snapshot()) > HEAP_MB << 20);
        }
        assertStartKeepsAll(producers);
    }

    @Test
    void a_snapshot_beyond_a_small_share_moves_to_disk() throws Exception {
        int producers = 500_000;
        try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
            files.addCompactedProducers(producers);
            files.snapshot();
        }
        Guarded.append(broker, Heap.SHARE, "0.002");
        try {
            heap.startAgain(1);
        } finally {
            Guarded.append(broker, Heap.SHARE, "0.25");
        }
        heap.awaitStore();
        assertEquals(producers, broker.producerIdCount());
        assertKnown(producers);
    }

    @Test
    void after_a_damaged_snapshot_kafka_loads_an_older_one_and_replays_the_rest() throws Exception {
        Path older;
        Path damaged;
        long end;
        try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
            files.addProducers(1_000);
            older = files.snapshot();
            // Kafka keeps an older snapshot only where a segment begins.
            files.roll();
            files.addProducers(500_000);
            damaged = files.snapshot();
            end = files.endOffset();
        }
        long length = Files.size(damaged);
        try (RandomAccessFile file = new RandomAccessFile(damaged.toFile(), "rw")) {
            // The last entry would have an open transaction.
            file.seek(length - Long.BYTES);
            file.writeLong(0);
        }
        assertStartKeepsAll(end);
        assertTrue(logHas("Failed to load producer snapshot", damaged));
        assertTrue(logHas("Loading producer state from snapshot file", older));
        assertFalse(logHas("Failed to load producer snapshot", older));
        assertTrue(Files.size(damaged) < length / 2, "Kafka has not replaced it");
    }

    /** Kafka keeps about 150 bytes for each. The first start replays, and the second recovers. */
    @Test
    void a_segment_loads_although_its_ended_transactions_are_larger_than_the_heap() throws Exception {
        long hanging;
        try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
            // After a clean stop, Kafka replays only what follows a snapshot.
            files.addProducers(1);
            files.snapshot();
            files.roll();
            for (int sequence = 0; sequence < 900_000; sequence++) {
                files.addTransactional(7, sequence);
                files.commit(7);
            }
            hanging = files.addTransactional(8, 0);
        }
        heap.startAgain(1);
        Eventually.assertEquals(hanging, HeapStartIT::lastStableOffset);

        broker.kill();
        heap.startAgain(1);
        Eventually.assertEquals(hanging, HeapStartIT::lastStableOffset);
        assertEquals(0, heap.get("Faults"));
    }

    private static long lastStableOffset() throws Exception {
        TopicPartition partition = new TopicPartition(FLOODED, 0);
        ListOffsetsOptions committed = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        try (Admin admin = broker.admin()) {
            return admin.listOffsets(Map.of(partition, OffsetSpec.latest()), committed)
                    .partitionResult(partition)
                    .get()
                    .offset();
        }
    }

    private static boolean logHas(String text, Path file) {
        return broker.log().lines().anyMatch(line -> line.contains(text) && line.contains(file.toString()));
    }

    private static void assertStartKeepsAll(long endOffset) throws Exception {
        heap.startAgain(1);
        assertEquals(endOffset, broker.producerIdCount());
        Eventually.assertAtMost(0, () -> heap.get("HeapUsedBytes") - heap.get("HeapBudgetBytes"));
        assertEquals(0, heap.get("Forgotten"));
        assertEquals(0, heap.get("HeapStep"));
        assertKnown(endOffset);
    }

    /** The broker recognises old and new batches, and takes a new producer. */
    private static void assertKnown(long endOffset) throws Exception {
        try (BatchSender client = heap.connect(2)) {
            for (long offset : new long[] {0, endOffset / 2, endOffset - 1}) {
                assertEquals(new Stored(Errors.NONE, offset), client.send(FLOODED, PartitionFiles.idAt(offset), 0));
            }
            assertEquals(new Stored(Errors.NONE, endOffset), client.send(FLOODED, 1, 0), "a startup refuses nobody");
        }
        assertEquals(0, heap.get("Faults"));
    }
}
