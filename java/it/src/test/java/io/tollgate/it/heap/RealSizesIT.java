package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Ci;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.TransactionalIds;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Adds one kind of state after the other, and then a mix of all kinds. Each time, it compares what
 * the budget counts with a class histogram. The count may be a tenth too low. It may be up to twice
 * too high.
 */
@Ci
class RealSizesIT {
    private static final int WIDE = 100;
    private static final int BATCHES = 5;
    /** Kafka keeps up to this number of samples of each kind of request. */
    private static final int SAMPLES = 1_100;

    /** The agent remembers up to this number of new producer IDs, to name their clients. */
    private static final int REMEMBERED_IDS = 8_192;

    private static final int WINDOW_MS = 1_000;
    private static final String SCALA_TABLE = "[Lscala.collection.mutable.HashSet$Node;";

    private interface Work {
        void run() throws Exception;
    }

    private final List<String> wrong = new ArrayList<>();
    private Heap heap;
    private BatchSender client;
    private String name;

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#supportedWithKraft")
    void each_kind_of_state_counts_at_its_real_size(KafkaVersion version) throws Exception {
        compareEachKind(version, "G1");
    }

    /** ZGC does not compress pointers. The two ends have the two kinds of coordinator. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    @Release
    void also_with_large_pointers(KafkaVersion version) throws Exception {
        compareEachKind(version, "Z");
    }

    private void compareEachKind(KafkaVersion version, String collector) throws Exception {
        BrokerBuilder settings = version.guarded("sizes")
                .jvmArgument("-XX:-UseG1GC")
                .jvmArgument("-XX:+Use" + collector + "GC")
                // The JDK would drop over a megabyte of its caches within some comparison.
                .jvmArgument("-XX:SoftRefLRUPolicyMSPerMB=3600000")
                .property(Guarded.MAX_THROTTLE, "5")
                // The agent counts more often then.
                .jvmArgument(Guarded.heapWindow(WINDOW_MS));
        try (BrokerProcess broker = settings.start();
                BatchSender sender = new BatchSender(broker, "", "127.0.0.2")) {
            heap = new Heap(broker);
            client = sender;
            name = "Kafka " + version.version() + ", " + collector;
            broker.createTopic(FLOODED, WIDE);
            warmUp();

            packedEntries();
            compare("entries", () -> entries(100_000, 40));
            compare("transactional IDs", () -> start("id-" + "n".repeat(50), 2_000));
            boolean verifies = !version.version().startsWith("3.5.");
            transactions(verifies);
            sensors();
            mix(verifies);

            assertEquals(List.of(), wrong);
            assertEquals(0, heap.get("Faults"));
            assertEquals(0, heap.get("PartsOff"));
        }
    }

    /** Lets all else grow to its full size first. */
    private void warmUp() throws Exception {
        // This producer sends only once. A second request would reuse its verifications, and the
        // agent counts those twice for a minute. That minute could end within a later comparison.
        Transactional early = Transactional.start(client, "early", WIDE);
        early.send();
        early.begin();
        early.commit();
        Transactional first = Transactional.start(client, "first", WIDE);
        first.open();
        first.commit();
        // These take turns, so that none has to wait for the markers of its last transaction.
        List<Transactional> narrow = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            narrow.add(Transactional.start(client, "narrow-" + i));
        }
        for (int i = 0; i < SAMPLES; i++) {
            Transactional.ask(client, "again");
            narrow.get(i % narrow.size()).begin();
            narrow.get(i % narrow.size()).commit();
            client.send(FLOODED, 1, 99_999, i);
        }
        assertEquals(0, client.flood(FLOODED, 1, 400_000, REMEMBERED_IDS));
        Histogram.of(heap.broker());
    }

    private void entries(long firstId, int producers) throws Exception {
        for (long id = firstId; id < firstId + producers; id++) {
            for (int sequence = 0; sequence < BATCHES; sequence++) {
                assertEquals(
                        Errors.NONE, client.send(FLOODED, WIDE, id, sequence).error());
            }
        }
    }

    private List<Transactional> start(String prefix, int count) throws Exception {
        List<Transactional> producers = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String id = prefix + "-" + i;
            producers.add(new Transactional(client, id, Transactional.ask(client, id), WIDE));
        }
        return producers;
    }

    private void transactions(boolean verifies) throws Exception {
        List<Transactional> producers = start("wide", 100);
        if (verifies) {
            compare("verifications", () -> {
                for (Transactional producer : start("unverified", 100)) {
                    assertEquals(Errors.INVALID_TXN_STATE, producer.send().error());
                }
            });
        }
        Histogram before = Histogram.of(heap.broker());
        long countedBefore = besideEntries();
        compare("partitions of open transactions", () -> {
            for (Transactional producer : producers) {
                producer.begin();
            }
        });
        compare("open transactions", () -> {
            for (Transactional producer : producers.subList(0, 30)) {
                for (int batch = 0; batch < BATCHES; batch++) {
                    assertEquals(Errors.NONE, producer.send().error());
                }
            }
        });

        long entries = heap.broker().producerIdCount() + 70 * WIDE;
        for (Transactional producer : producers) {
            producer.commit();
        }
        Eventually.assertEquals(entries, heap.broker()::producerIdCount);
        // A request for the ID waits for the end of its transaction, and leaves the table.
        for (int i = 0; i < producers.size(); i++) {
            TransactionalIds.await(client.connection(), "wide-" + i);
        }
        long tables = Histogram.of(heap.broker()).since(before).of(SCALA_TABLE);
        // Kafka 4.1 and later keep none.
        if (tables > 10_000) {
            check("tables of ended transactions", besideEntries() - countedBefore, tables, "");
        }
    }

    private long besideEntries() throws Exception {
        int entryBytes = name.endsWith("Z") ? Heap.UNCOMPRESSED_ENTRY_BYTES : Heap.ENTRY_BYTES;
        return counted() - heap.broker().producerIdCount() * entryBytes;
    }

    private void sensors() throws Exception {
        heap.setClientQuota(ClientQuotaEntity.CLIENT_ID, null, "producer_byte_rate", 1e9);
        heap.setClientQuota(ClientQuotaEntity.CLIENT_ID, null, "request_percentage", 1e6);
        // Each of the two quotas has two sensors for a client.
        Eventually.assertAbove(5_000, () -> {
            long before = heap.get("ClientSensorBytes");
            sendAs("warm-" + System.nanoTime(), 1);
            return heap.get("ClientSensorBytes") - before;
        });
        compare("sensors", () -> sendAs("producer", 400));
        compare("sensors with long names", () -> sendAs("n".repeat(1_000), 100));
    }

    /**
     * Compares the growth of the whole heap, so it notices a map that a later Kafka adds. Most of
     * the transactions end, and none of those may leave anything behind.
     */
    private void mix(boolean verifies) throws Exception {
        client.connection().setClientId("mix");
        Transactional busy = start("busy", 1).get(0);
        // The first abort opens a transaction index in each partition.
        commitAndAbort(busy, BATCHES);
        compare("a mix of all kinds", () -> {
            commitAndAbort(busy, 100);
            entries(500_000, 20);
            start("mixed", 1_000);
            for (Transactional producer : start("open", 10)) {
                producer.begin();
                for (int batch = 0; batch < BATCHES; batch++) {
                    assertEquals(Errors.NONE, producer.send().error());
                }
            }
            for (Transactional producer : start("stray", verifies ? 20 : 0)) {
                assertEquals(Errors.INVALID_TXN_STATE, producer.send().error());
            }
            sendAs("mixed", 50);
        });
    }

    private static void commitAndAbort(Transactional producer, int rounds) throws Exception {
        for (int round = 0; round < rounds; round++) {
            producer.open();
            producer.commit();
            producer.open();
            producer.abort();
        }
        // This waits for the last markers.
        producer.begin();
    }

    private void sendAs(String prefix, int clients) throws Exception {
        for (int i = 0; i < clients; i++) {
            client.connection().setClientId(prefix + "-" + i);
            assertEquals(Errors.NONE, client.connection().send(FLOODED, 1, -1).error());
        }
    }

    private void packedEntries() throws Exception {
        heap.set(Heap.SHARE, 0.003);
        assertEquals(0, client.flood(FLOODED, WIDE, 200_000, 100));
        counted();
        long before = heap.get("PackedBytes");
        Histogram empty = Histogram.of(heap.broker());
        assertEquals(0, client.flood(FLOODED, WIDE, 300_000, 600));
        counted();
        Histogram grown = Histogram.of(heap.broker()).since(empty);
        long ofBlocks = grown.of("[B") + grown.of("io.tollgate.kafka.store.block.Block");
        check("packed entries", heap.get("PackedBytes") - before, ofBlocks, grown);
        heap.set(Heap.SHARE, null);
    }

    private void compare(String kind, Work work) throws Exception {
        long countedBefore = counted();
        Histogram before = Histogram.of(heap.broker());
        work.run();
        long counted = counted() - countedBefore;
        Histogram grown = Histogram.of(heap.broker()).since(before);
        check(kind, counted, grown.total(), grown);
    }

    /** Waits for a count that no estimate from a request is part of. */
    private long counted() throws Exception {
        Thread.sleep(WINDOW_MS / 2);
        return heap.get("HeapUsedBytes") + heap.get("ClientSensorBytes");
    }

    private void check(String kind, long counted, long real, Object classes) {
        String line = String.format("%s, %s: %,d bytes counted, %,d in the heap", name, kind, counted, real);
        System.out.println(line);
        if (counted < 0.9 * real || counted > 2 * real) {
            wrong.add(line + " " + classes);
        }
    }
}
