package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker far above the last resort goes from mode pack to enforce, while it copies a leak. */
class HeapHelp {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-cost TEST=HeapHelp");
    private static final int GUARDED = 1;
    private static final int STOCK = 2;
    private static final int PARTITIONS = 16;
    /** About 3.2 budgets, with a share of 5 %. */
    private static final int ENTRIES_FOR_MB = 33_000;
    /** The first is for the compiler. */
    private static final List<String> COPIES = List.of("copy-0", "copy-1", "copy-2");

    private static final int COPIED_SEGMENTS = 80;
    private static final int PRODUCERS_IN_SEGMENT = 10_000;

    /** The longest of a partition that the guarded broker leads, and of one that it follows. */
    private record Waits(long ledMs, long followedMs, long peakBytes) {}

    private record Result(long budgetBytes, Waits packing, Waits forgetting) {
        List<String> row() {
            return List.of(
                    format("%d MiB", budgetBytes >> 20),
                    format("%d (%d)", forgetting.peakBytes >> 20, packing.peakBytes >> 20),
                    format("%d (%d)", forgetting.ledMs, packing.ledMs),
                    format("%d (%d)", forgetting.followedMs, packing.followedMs));
        }
    }

    @Test
    void other_partitions_go_on_and_stay_in_the_isr() throws Exception {
        List<String> head = List.of("budget", "peak state, MiB", "as leader, ms", "as follower, ms");
        PART.writeTable(List.of(head, measure(1_024).row(), measure(5 * 1_024).row()));
    }

    private static Result measure(int heapMb) throws Exception {
        try (BrokerCluster cluster = start(heapMb);
                Admin admin = cluster.admin()) {
            fill(cluster, admin, heapMb * ENTRIES_FOR_MB / PARTITIONS);
            BrokerProcess broker = cluster.node(GUARDED);
            waitsDuring(cluster, () -> copy(cluster, admin, 0));
            Waits packing = waitsDuring(cluster, () -> copy(cluster, admin, 1));

            long budget = Guarded.total(broker, "HeapBudgetBytes");
            long packed = Guarded.total(broker, "PackedBytes");
            assertTrue(packed > 3 * budget, "the state is too small: " + packed);
            Object shrinks = isrShrinks(cluster);
            Waits forgetting = waitsDuring(cluster, () -> {
                Guarded.setMode(broker, "enforce");
                copy(cluster, admin, 2);
                BrokerCluster.await("the eviction", () -> Guarded.total(broker, "PackedBytes") <= 2.5 * budget);
            });
            assertTrue(forgetting.peakBytes <= packing.peakBytes + budget / 8, "the state has grown: " + forgetting);
            assertEquals(shrinks, isrShrinks(cluster), "the guarded broker has left an ISR");
            assertEquals(0, Guarded.total(broker, "Faults"));
            return new Result(budget, packing, forgetting);
        }
    }

    private static BrokerCluster start(int heapMb) throws Exception {
        BrokerBuilder guarded = Guarded.broker("help-guarded")
                .roles("broker")
                .heapMb(heapMb)
                .jvmArgument("-Xms" + heapMb + "m")
                .property(Guarded.MODE, "pack")
                .property("producer.id.quota.heap.share", "0.05");
        BrokerBuilder stock = BrokerProcess.builder("help-stock").property("replica.lag.time.max.ms", "2000");
        return BrokerCluster.start(2, node -> node == GUARDED ? guarded.asInProduction() : stock);
    }

    private static void fill(BrokerCluster cluster, Admin admin, int entriesInPartition) throws Exception {
        Map<Integer, List<Integer>> leak =
                IntStream.range(0, PARTITIONS).boxed().collect(Collectors.toMap(i -> i, i -> List.of(GUARDED)));
        Topics.create(admin, "leak", leak, 1);
        for (String topic : COPIES) {
            Topics.create(admin, topic, Map.of(0, List.of(STOCK)), 1);
        }
        cluster.node(GUARDED).stop();
        cluster.node(STOCK).stop();
        writeLeak(cluster.node(GUARDED), entriesInPartition);
        for (String topic : COPIES) {
            try (PartitionFiles files = new PartitionFiles(cluster.node(STOCK), topic, 0)) {
                for (int segment = 0; segment < COPIED_SEGMENTS; segment++) {
                    files.addProducers(PRODUCERS_IN_SEGMENT);
                    files.roll();
                }
            }
        }
        cluster.start();
        Topics.create(admin, "led", Map.of(0, List.of(GUARDED)), 1);
        Topics.create(admin, "followed", Map.of(0, List.of(STOCK, GUARDED)), 1);
        cluster.awaitInSync(admin, "followed");
    }

    /** All partitions share one snapshot, which saves gigabytes of disk. */
    private static void writeLeak(BrokerProcess broker, int entriesInPartition) throws IOException {
        Path snapshot = null;
        for (int partition = 0; partition < PARTITIONS; partition++) {
            try (PartitionFiles files = new PartitionFiles(broker, "leak", partition)) {
                files.addCompactedProducers(entriesInPartition);
                if (snapshot == null) {
                    snapshot = files.snapshot();
                } else {
                    Files.createLink(
                            broker.data().resolve("leak-" + partition).resolve(snapshot.getFileName()), snapshot);
                }
            }
        }
    }

    private static void copy(BrokerCluster cluster, Admin admin, int number) throws Exception {
        cluster.reassign(admin, COPIES.get(number), now -> List.of(STOCK, GUARDED));
        cluster.awaitInSync(admin, COPIES.get(number));
    }

    private static Object isrShrinks(BrokerCluster cluster) throws Exception {
        return cluster.node(STOCK).attribute("kafka.server:type=ReplicaManager,name=IsrShrinksPerSec", "Count");
    }

    private interface Work {
        void run() throws Exception;
    }

    private static Waits waitsDuring(BrokerCluster cluster, Work work) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(3);
        Future<Long> led = threads.submit(() -> longestWaitMs(cluster.node(GUARDED), "led", threads::isShutdown));
        Future<Long> followed =
                threads.submit(() -> longestWaitMs(cluster.node(STOCK), "followed", threads::isShutdown));
        Future<Long> peak = threads.submit(() -> peakBytes(cluster.node(GUARDED), threads::isShutdown));
        try {
            work.run();
        } finally {
            threads.shutdown();
        }
        return new Waits(led.get(), followed.get(), peak.get());
    }

    private static long peakBytes(BrokerProcess broker, BooleanSupplier isOver) throws Exception {
        long peak = 0;
        try (Jmx jmx = broker.openJmx()) {
            while (!isOver.getAsBoolean()) {
                peak = Math.max(peak, (Long) jmx.attribute(Guarded.TOTALS, "HeapUsedBytes"));
                Thread.sleep(100);
            }
        }
        return peak;
    }

    /** With acks=all, so the response also waits for a follower's fetcher. */
    private static long longestWaitMs(BrokerProcess leader, String topic, BooleanSupplier isOver) throws Exception {
        long longestNs = 0;
        try (RawProducer producer = new RawProducer(leader, null, 60_000)) {
            while (!isOver.getAsBoolean()) {
                long beganNs = System.nanoTime();
                assertEquals(
                        Errors.NONE,
                        producer.send(topic, 0, 1, -1, (short) -1, -1, (short) -1)
                                .error());
                longestNs = Math.max(longestNs, System.nanoTime() - beganNs);
                Thread.sleep(20);
            }
        }
        return longestNs / 1_000_000;
    }
}
