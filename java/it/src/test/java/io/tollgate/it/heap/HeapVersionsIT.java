package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.MainPromise;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.TransactionalIds;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Packing, the store, refusals and a startup, on each Kafka version. The budget holds 120 entries,
 * or about 10,000 packed ones, and there is no quota. The tests share a broker, so those that need
 * little state come first.
 */
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@MainPromise
class HeapVersionsIT {
    private static final int WINDOW_MS = 2_000;
    private static final long DAY_MS = Duration.ofDays(1).toMillis();
    /** With a time that is a day old, an entry would have expired by Kafka's own rule. */
    private static final long[] CLOCKS_AHEAD_MS = {0, -DAY_MS / 2, DAY_MS};

    private static final int ZOOKEEPER_SESSION_MS = 6_000;
    private static final int ZOOKEEPER_TICK_MS = 3_000;
    private static final String VERIFICATION = "transaction.partition.verification.enable";
    private static final short FETCH_VERSION = 12;

    private static BrokerProcess broker;
    private static Heap heap;

    private final KafkaVersion version;

    HeapVersionsIT(KafkaVersion version) {
        this.version = version;
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        broker = version.guarded("heap")
                .heapMb(256)
                .property(Heap.SHARE, "0.0002")
                .jvmArgument(Guarded.heapWindow(WINDOW_MS))
                .property("log.cleaner.backoff.ms", "200")
                .property(Guarded.MAX_THROTTLE, "100")
                .property("log.message.timestamp.after.max.ms", Long.toString(2 * DAY_MS))
                .property("zookeeper.session.timeout.ms", Integer.toString(ZOOKEEPER_SESSION_MS))
                // A startup waits for several heartbeats.
                .property("broker.heartbeat.interval.ms", "300")
                .start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, PARTITIONS);
        broker.createTopic("quiet", 1);
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    @AfterEach
    void nothing_failed() throws Exception {
        assertEquals(0, heap.get("Faults"));
        assertEquals(0, heap.get("Forgotten"));
        assertEquals(List.of(), heap.lines("Tollgate cannot read the cluster's metadata"));
    }

    @Test
    @Order(1)
    void entries_transactional_ids_and_verifications_are_counted() throws Exception {
        try (BatchSender client = heap.connect(2)) {
            assertEquals(0, client.flood(FLOODED, PARTITIONS, 100_000, 3));
            long entries = 3 * PARTITIONS * Heap.ENTRY_BYTES;
            Eventually.assertEquals(entries, () -> heap.get("HeapUsedBytes"));

            TransactionalIds.await(client.connection(), "first");
            InitProducerIdResponseData second = TransactionalIds.await(client.connection(), "second");
            int idBytes = version.version().endsWith("-scala212") ? 464 : 400;
            long ids = 2 * idBytes + "first".length() + "second".length();
            if (version.version().startsWith("3.5.")) {
                // It verifies nothing. The pause lets a count replace the sum of what was admitted.
                Thread.sleep(WINDOW_MS / 4);
                Eventually.assertEquals(entries + ids, () -> heap.get("HeapUsedBytes"));
                return;
            }
            // The coordinator has not heard of these partitions, so Kafka appends nothing.
            Stored unverified = client.sendTransactional(
                    "second", FLOODED, PARTITIONS, second.producerId(), second.producerEpoch());
            assertEquals(Errors.INVALID_TXN_STATE, unverified.error());
            Eventually.assertEquals(entries + ids + PARTITIONS * 127, () -> heap.get("HeapUsedBytes"));
        }
    }

    @Test
    @Order(2)
    void a_producer_on_disk_aborts_without_a_record_and_goes_on() throws Exception {
        try (BatchSender client = heap.connect(2)) {
            Transactional producer = Transactional.start(client, "aborts");
            producer.open();
            producer.commit();
            awaitMarkers();
            long unpacked = storeOlderEntries(client, FLOODED, 1_100_000);

            // Without an entry, this marker would make one that expects sequence 0.
            producer.begin();
            producer.abort();
            producer.open();
            producer.commit();

            assertTrue(heap.get("Unpacked") > unpacked, "it was not packed");
            awaitMarkers();
        }
    }

    @Test
    @Order(3)
    void a_zombie_on_disk_stays_fenced() throws Exception {
        // As in Kafka 3.5, only the partition's entry stands in the zombie's way.
        heap.store(VERIFICATION, false);
        heap.set(Heap.SHARE, 0.00021);
        try (BatchSender client = heap.connect(2)) {
            Transactional zombie = Transactional.start(client, "zombie");
            zombie.open();
            Transactional.start(client, "zombie");
            awaitMarkers();
            long unpacked = storeOlderEntries(client, FLOODED, 1_200_000);

            assertEquals(Errors.INVALID_PRODUCER_EPOCH, zombie.send().error());

            assertTrue(heap.get("Unpacked") > unpacked, "it was not packed");
        } finally {
            heap.store(VERIFICATION, null);
            heap.set(Heap.SHARE, null);
        }
    }

    /** A new replica learns the producer's sequence from that batch. */
    @Test
    @Order(4)
    void the_cleaner_keeps_the_last_batch_of_a_producer_on_disk() throws Exception {
        long producer = 130_000;
        Map<String, String> compacted = Map.of("cleanup.policy", "compact", "segment.ms", "3600000");
        try (Admin admin = broker.admin()) {
            Topics.create(admin, new NewTopic("table", 1, (short) 1).configs(compacted), 1);
        }
        try (BatchSender client = heap.connect(2)) {
            client.setKey("the only key");
            assertEquals(Errors.NONE, client.send("table", producer, 0).error());
            Stored last = client.send("table", producer, 1);
            long unpacked = storeOlderEntries(client, "table", producer + 1);
            // This record begins a new segment, so the cleaner takes the first one.
            client.setClockAhead(DAY_MS);
            assertEquals(Errors.NONE, client.send("table", producer - 1, 0).error());

            Eventually.assertAbove(0, () -> firstBatch(client, "table").baseOffset());

            RecordBatch kept = firstBatch(client, "table");
            assertEquals(producer, kept.producerId());
            assertEquals(1, kept.lastSequence());
            assertEquals(0, kept.countOrNull());
            assertEquals(last, client.send("table", producer, 1));
            assertTrue(heap.get("Unpacked") > unpacked, "it was not packed");
        }
    }

    /**
     * Floods partition 0 until entries of that flood are on disk, and with them all older ones.
     *
     * @return the attribute Unpacked
     */
    private static long storeOlderEntries(BatchSender client, String topic, long firstId) throws Exception {
        long older = broker.producerIdCount();
        int step = heap.entriesIn(5);
        for (int sent = 0; heap.get("StoredEntries") <= older; sent += step) {
            assertTrue(sent < heap.entriesToFill(2), "the flood stays in the heap");
            assertEquals(0, client.flood(topic, 1, firstId + sent, step));
        }
        return heap.get("Unpacked");
    }

    private static void awaitMarkers() throws Exception {
        Eventually.assertEquals(List.of(), heap::openTransactions);
    }

    private static RecordBatch firstBatch(BatchSender client, String topic) throws Exception {
        FetchPartition start = new FetchPartition().setPartitionMaxBytes(1_024);
        FetchRequestData request = new FetchRequestData()
                .setTopics(List.of(new FetchTopic().setTopic(topic).setPartitions(List.of(start))));
        FetchResponseData response = new FetchResponseData(
                new ByteBufferAccessor(client.connection().call(ApiKeys.FETCH, FETCH_VERSION, request)), FETCH_VERSION);
        Records records =
                (Records) response.responses().get(0).partitions().get(0).records();
        return records.batches().iterator().next();
    }

    @Test
    @Order(5)
    void a_flood_moves_to_disk_whatever_times_its_records_have() throws Exception {
        Map<String, String> transactional = Map.of("transactional.id", "open", "transaction.timeout.ms", "600000");
        try (BatchSender client = heap.connect(2);
                KafkaProducer<String, String> open =
                        new KafkaProducer<>(Producers.settings(broker, "", transactional))) {
            Stored quiet = client.send("quiet", 200_000, 0);
            Transactional idle = Transactional.start(client, "idle");
            idle.open();
            idle.commit();
            open.initTransactions();
            open.beginTransaction();
            long opened = open.send(new ProducerRecord<>(FLOODED, 0, null, "committed late"))
                    .get()
                    .offset();
            long before = broker.producerIdCount();
            long stored = heap.get("StoredEntries");

            int producers = floodWithThreeClocks(client, 220_000);

            heap.awaitStore();
            assertTrue(heap.get("StoredEntries") > stored + producers * PARTITIONS / 2);
            assertEquals(before + producers * PARTITIONS + CLOCKS_AHEAD_MS.length, broker.producerIdCount());
            assertEquals(0, heap.get("HeapRefusals"));
            heap.assertLine("Tollgate moves producers to disk: ", "WARN", "topic flooded", "127.0.0.2");

            heap.assertRecognised(client, 220_000, producers);
            assertEquals(new Stored(Errors.NONE, quiet.offset()), client.send("quiet", 200_000, 0));
            long unpacked = heap.get("Unpacked");
            idle.open();
            idle.commit();
            assertTrue(heap.get("Unpacked") > unpacked, "a transactional producer has gone");
            Eventually.assertEquals(List.of(opened), heap::openTransactions);
            open.commitTransaction();
            Eventually.assertEquals(
                    List.of("committed late"),
                    () -> Log.read(broker, FLOODED, 1).stream()
                            .filter("committed late"::equals)
                            .toList());
        }
    }

    /**
     * Adds about two budgets. Each of three clocks has a part of the flood, and a busy producer
     * that sends each batch twice.
     *
     * @return the number of producers in the flood
     */
    private static int floodWithThreeClocks(BatchSender client, long firstId) throws Exception {
        long firstBusy = 210_000;
        int rounds = 10;
        int each = heap.entriesToFill(2) / PARTITIONS / CLOCKS_AHEAD_MS.length / rounds;
        int producers = 0;
        for (int round = 0; round < rounds; round++) {
            for (int clock = 0; clock < CLOCKS_AHEAD_MS.length; clock++) {
                client.setClockAhead(CLOCKS_AHEAD_MS[clock]);
                Stored busy = client.send(FLOODED, firstBusy + clock, round);
                assertEquals(Errors.NONE, busy.error());
                assertEquals(0, client.flood(FLOODED, PARTITIONS, firstId + producers, each));
                producers += each;
                assertEquals(busy, client.send(FLOODED, firstBusy + clock, round));
            }
        }
        client.setClockAhead(0);
        return producers;
    }

    @Test
    @Order(6)
    void a_flood_is_refused_while_the_store_is_blocked_and_a_neighbour_passes() throws Exception {
        // The flood before is still the largest, so this one has its address.
        try (BatchSender flood = heap.connect(2);
                BatchSender neighbour = heap.connect(5)) {
            Stored paused = neighbour.send(FLOODED, 300_000, 0);
            Store.block(broker);
            long refused = heap.floodUntilRefused(flood, 310_000);
            assertEquals(1, heap.get("StoreBlocked"));
            assertEquals(2, heap.get("HeapStep"));
            assertEquals(0, heap.get("Throttled"));
            heap.assertLine("Tollgate refuses new producers: ", "topic flooded", "user ANONYMOUS", "127.0.0.2");
            assertTrue(Guarded.floods(broker).getLast().contains("127.0.0.2 client.id \"raw\""));

            assertEquals(Errors.NONE, neighbour.send(FLOODED, 300_001, 0).error());
            assertEquals(new Stored(Errors.NONE, paused.offset()), neighbour.send(FLOODED, 300_000, 0));
            assertEquals(
                    Errors.NONE, flood.send(FLOODED, PARTITIONS, 310_000, 1).error(), "a known producer");

            Store.unblock(broker);
            Eventually.assertEquals(0L, () -> heap.get("HeapStep"));
            heap.assertLine("Tollgate no longer refuses new producers: 1 request");
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, refused, 10));
            heap.assertRecognised(flood, 310_000, (int) (refused - 310_000));
        }
    }

    @Test
    @Order(7)
    void a_startup_with_too_much_for_the_heap_keeps_all_after_a_stop_and_after_a_kill() throws Exception {
        int each = heap.entriesToFill(1.2);
        stopAndEmpty();
        for (int partition = 0; partition < 3; partition++) {
            try (PartitionFiles files = new PartitionFiles(broker, FLOODED, partition)) {
                files.addProducers(each);
                files.snapshot();
            }
        }
        heap.startAgain(PARTITIONS);
        heap.awaitStore();
        try (BatchSender client = heap.connect(2)) {
            assertRecognisesSample(client, each);
            assertEquals(new Stored(Errors.NONE, each), client.send(FLOODED, 400_000, 0), "a startup refuses nobody");
        }
        assertEquals(0, heap.get("Faults"));

        broker.kill();
        if (version.zooKeeper()) {
            // A broker ends at its start if ZooKeeper still has its last session.
            Thread.sleep(ZOOKEEPER_SESSION_MS + ZOOKEEPER_TICK_MS);
        }
        heap.startAgain(PARTITIONS);
        heap.awaitStore();
        try (BatchSender client = heap.connect(2)) {
            assertEquals(new Stored(Errors.NONE, each), client.send(FLOODED, 400_000, 0));
            assertRecognisesSample(client, each);
        }
    }

    private static void assertRecognisesSample(BatchSender client, int endOffset) throws Exception {
        for (long offset = endOffset - 1; offset >= 0; offset -= 97) {
            assertEquals(new Stored(Errors.NONE, offset), client.send(FLOODED, 3, PartitionFiles.idAt(offset), 0));
        }
    }

    @Test
    @Order(8)
    void a_replay_in_slices_loses_no_producer_and_no_transaction() throws Exception {
        long committed = 500_000;
        long open = 500_001;
        int third = heap.entriesToFill(0.15);
        stopAndEmpty();
        long opened;
        long end;
        try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
            files.addTransactional(committed, 0);
            files.addProducers(third);
            opened = files.addTransactional(open, 0);
            files.addProducers(third);
            files.commit(committed);
            files.addTransactional(open, 1);
            files.addProducers(third);
            files.roll();
            end = files.endOffset();
        }
        // Without a snapshot, Kafka replays only after a crash, and only what it need not recover.
        Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
        Files.writeString(broker.data().resolve("recovery-point-offset-checkpoint"), "0\n1\nflooded 0 " + end + "\n");
        heap.startAgain(PARTITIONS);

        Map<Long, ProducerState> known = heap.producers();
        assertEquals(3 * third + 2, known.size());
        assertEquals(OptionalLong.empty(), known.get(committed).currentTransactionStartOffset());
        assertEquals(OptionalLong.of(opened), known.get(open).currentTransactionStartOffset());
        assertEquals(1, known.get(open).lastSequence());
        Eventually.assertEquals(opened, HeapVersionsIT::lastStableOffset);
        try (BatchSender client = heap.connect(2)) {
            for (long offset : new long[] {1, 1_023, 1_024, end - 1}) {
                assertEquals(new Stored(Errors.NONE, offset), client.send(FLOODED, PartitionFiles.idAt(offset), 0));
            }
        }
    }

    @Test
    @Order(9)
    void open_transactions_that_pile_up_are_refused_and_cost_a_neighbour_nothing() throws Exception {
        // A budget for 60 transactions. One is then a small part of it, as on a real broker.
        heap.set(Heap.SHARE, 0.002);
        try (BatchSender flood = heap.connect(6);
                BatchSender neighbour = heap.connect(7)) {
            Stored paused = neighbour.send(FLOODED, 600_000, 0);
            TransactionalIds.await(flood.connection(), "job");

            int refusals = openUntilNewIdIsRefused(flood);

            assertEquals(refusals, heap.get("HeapRefusals"));
            assertTrue(heap.get("HeapUsedBytes") > heap.get("HeapBudgetBytes"));
            heap.assertLine("Tollgate refuses new producers: ", "topic flooded", "127.0.0.6");
            assertEquals(paused, neighbour.send(FLOODED, 600_000, 0));
            assertEquals(Errors.NONE, neighbour.send(FLOODED, 600_001, 0).error());
            Transactional.start(neighbour, "neighbour").open();
            assertEquals(refusals, heap.get("HeapRefusals"));
        }
    }

    /**
     * Opens transactions in all partitions, each with a new ID. The headroom can end at any of a
     * transaction's three requests, so the other two may be refused before an ID is. An ID needs
     * bytes for just one partition, so narrow transactions use up what the wide ones have left.
     *
     * @return how many requests were refused
     */
    private static int openUntilNewIdIsRefused(BatchSender flood) throws Exception {
        int most = heap.entriesIn(Heap.CEILING) / PARTITIONS + PARTITIONS;
        int refusals = 0;
        for (int n = 0; n < most; n++) {
            InitProducerIdResponseData answer = Transactional.ask(flood, "job-" + n);
            if (isRefusal(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.forCode(answer.errorCode()))) {
                return refusals + 1;
            }
            Transactional producer = new Transactional(flood, "job-" + n, answer, refusals == 0 ? PARTITIONS : 1);
            if (isRefusal(Errors.CONCURRENT_TRANSACTIONS, producer.add())
                    || isRefusal(Errors.REQUEST_TIMED_OUT, producer.send().error())) {
                refusals++;
            }
        }
        return fail("none of " + most + " transactional IDs was refused");
    }

    /** Each request has one error that stands for a refusal. Any other error fails the test. */
    private static boolean isRefusal(Errors refusal, Errors answer) {
        if (answer == Errors.NONE) {
            return false;
        }
        assertEquals(refusal, answer);
        return true;
    }

    private static long lastStableOffset() throws Exception {
        TopicPartition partition = new TopicPartition(FLOODED, 0);
        try (Admin admin = broker.admin()) {
            return admin.listOffsets(
                            Map.of(partition, OffsetSpec.latest()),
                            new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                    .partitionResult(partition)
                    .get()
                    .offset();
        }
    }

    private static void stopAndEmpty() throws Exception {
        broker.stop();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            new PartitionFiles(broker, FLOODED, partition).close();
        }
    }
}
