package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.unguarded.Namespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A broker has two log directories. The disk of the second one has the flooded topic, and returns
 * wrong bytes or fills up. Each test goes on where the one before has ended.
 */
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Ci
class StoreFaultsIT {
    private static final int HEAP_MB = 96;
    private static final String HEALTHY = "healthy";
    private static final String OFFLINE = "kafka.log:type=LogManager,name=OfflineLogDirectoryCount";
    /** The share of 0.02 lowers the stock limit to about 30,000 entries. */
    private static final int PRODUCERS = 100_000;
    /** They take about 50 MB when they are packed, and the ceiling is at 41 MB. */
    private static final int BULKY_PRODUCERS = 2_000_000;
    /** Less than the agent leaves free for Kafka's snapshots. */
    private static final long NEARLY_FULL_BYTES = 3 << 20;

    @TempDir
    private static Path disks;

    private static BrokerBuilder builder;
    private static BrokerProcess broker;
    private static Heap heap;
    private static Path disk;
    private static long nextHealthyId;

    StoreFaultsIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void prepare(KafkaVersion version) throws Exception {
        builder = version.guarded("store-faults")
                .heapMb(HEAP_MB)
                .property(Heap.SHARE, "0.02")
                .property(Guarded.MAX_THROTTLE, "100")
                .property("broker.heartbeat.interval.ms", "300");
        broker = builder.start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, PARTITIONS);
        broker.createTopic(HEALTHY, 1);
        broker.stop();

        disk = Files.createTempDirectory(disks, "disk");
        String meta = Files.readString(broker.data().resolve("meta.properties"));
        Files.writeString(
                disk.resolve("meta.properties"),
                meta.replaceFirst("directory.id=.*", "directory.id=" + Uuid.randomUuid()));
        Guarded.append(broker, "log.dirs", broker.data() + "," + disk);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            String name = FLOODED + "-" + partition;
            Path folder = Files.createDirectory(disk.resolve(name));
            Files.copy(broker.data().resolve(name).resolve("partition.metadata"), folder.resolve("partition.metadata"));
            Utils.delete(broker.data().resolve(name).toFile());
        }
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    @Test
    @Order(1)
    void a_failed_read_takes_the_directory_offline_and_stores_no_retry() throws Exception {
        try (PartitionFiles files = new PartitionFiles(firstPartition(disk))) {
            files.addProducers(PRODUCERS);
        }
        heap.startAgain(PARTITIONS);
        assertTrue(heap.get("StoredEntries") > PRODUCERS / 2);
        Map<Path, Long> segments = sizes(disk, ".log");

        // The store has adopted this file, and keeps it open.
        Path adopted = firstPartition(disk)
                .resolve(Collections.max(sizes(disk, ".tollgate").keySet()));
        Files.write(adopted, new byte[(int) Files.size(adopted)], StandardOpenOption.WRITE);
        try (BatchSender client = heap.connect(2)) {
            long id = PartitionFiles.idAt(PRODUCERS / 4);
            // The guard's lookup fails first. Kafka may have dropped the partition before it appends.
            Errors error = client.send(FLOODED, id, 0).error();
            assertTrue(error == Errors.KAFKA_STORAGE_ERROR || error == Errors.NOT_LEADER_OR_FOLLOWER, error.name());
            assertOnlyTheDiskIsOffline("wrong checksum");
            assertFalse(client.send(FLOODED, id, 0).passed());
        }
        assertEquals(segments, sizes(disk, ".log"));
    }

    @Test
    @Order(2)
    void a_restart_replays_the_log_and_has_all_producers() throws Exception {
        broker.stop();
        // The next test fills this disk.
        builder.launcher(Namespace.withCopyOf(disk, 32 << 20));
        heap.startAgain(PARTITIONS);
        assertEquals(PRODUCERS, heap.records());
        try (BatchSender client = heap.connect(2)) {
            for (long offset = 0; offset < PRODUCERS; offset += PRODUCERS / 100) {
                assertEquals(new Stored(Errors.NONE, offset), client.send(FLOODED, PartitionFiles.idAt(offset), 0));
            }
        }
    }

    @Test
    @Order(3)
    void on_a_full_disk_only_the_flood_is_refused_until_space_returns() throws Exception {
        Path mounted = mountedDisk();
        heap.set(Heap.SHARE, 0.001);
        heap.awaitStore();
        Path ballast = mounted.resolve("ballast");
        Files.write(ballast, new byte[(int) (mounted.toFile().getUsableSpace() - NEARLY_FULL_BYTES)]);
        try (BatchSender flood = heap.connect(3);
                BatchSender neighbour = heap.connect(4)) {
            long refused = heap.floodUntilRefused(flood, 100_000);
            heap.assertLine("Tollgate cannot move producers to " + disk, "WARN", "must stay free for Kafka");
            heap.assertLine("Tollgate refuses new producers: ", "topic flooded", "127.0.0.3", "Free space");
            assertEquals(1, heap.get("StoreBlocked"));
            assertEquals(100, heap.get("HeapLimitPercent"));
            assertEquals(Errors.NONE, neighbour.send(FLOODED, 1, 0).error());
            heap.assertRecognised(flood, 100_000, (int) (refused - 100_000));

            Files.delete(ballast);
            Eventually.assertEquals(0L, () -> heap.get("StoreBlocked"));
            Eventually.assertAtMost(50, () -> heap.get("HeapLimitPercent"));
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, refused, 100), "refused");
        } finally {
            heap.set(Heap.SHARE, null);
        }
        assertEquals(1, heap.get("HeapRefusals"));
        assertEquals(0, heap.get("Faults"));
        assertEquals(0, offlineDirectories());
    }

    /** After an IOException in a recovery, Kafka would delete that segment and all later ones. */
    @Test
    @Order(4)
    void a_recovery_that_fits_neither_on_the_disk_nor_into_the_heap_fails_the_directory() throws Exception {
        broker.stop();
        try (PartitionFiles files = new PartitionFiles(firstPartition(disk))) {
            files.addProducers(1);
            files.rollAfterBulkyProducers(BULKY_PRODUCERS);
            String flushed = "0\n1\n" + FLOODED + " 0 " + files.endOffset() + "\n";
            Files.writeString(disk.resolve("recovery-point-offset-checkpoint"), flushed);
            files.addProducers(100);
            files.roll();
            files.addProducers(100);
        }
        builder.launcher(Namespace.withCopyOf(disk, NEARLY_FULL_BYTES));
        broker.start();

        assertOnlyTheDiskIsOffline("neither the heap nor that disk can take more producers");
        assertEquals(sizes(disk, ".log"), sizes(mountedDisk(), ".log"));
        assertEquals(sizes(disk, ".snapshot"), sizes(mountedDisk(), ".snapshot"));
    }

    @Test
    @Order(5)
    void with_space_on_the_disk_that_recovery_keeps_all_producers() throws Exception {
        broker.stop();
        // If a directory fails at startup, Kafka may create its partitions anew in another one. It
        // does not start with both copies.
        for (int partition = 0; partition < PARTITIONS; partition++) {
            Utils.delete(broker.data().resolve(FLOODED + "-" + partition).toFile());
        }
        builder.launcher();
        heap.startAgain(PARTITIONS);
        assertTrue(heap.get("PackedEntries") >= BULKY_PRODUCERS);
        try (BatchSender client = heap.connect(2)) {
            assertEquals(new Stored(Errors.NONE, 0), client.send(FLOODED, PartitionFiles.idAt(0), 0));
        }
    }

    private static void assertOnlyTheDiskIsOffline(String reason) throws Exception {
        heap.assertLine("Tollgate fails the log directory " + disk, "ERROR", FLOODED + "-0", reason);
        Eventually.assertEquals(1, StoreFaultsIT::offlineDirectories);
        try (Admin admin = broker.admin();
                BatchSender client = heap.connect(5)) {
            Topics.awaitLeaders(admin, HEALTHY, 1);
            assertEquals(Errors.NONE, client.send(HEALTHY, nextHealthyId++, 0).error());
        }
        assertEquals(0, heap.get("Faults"));
    }

    private static int offlineDirectories() throws Exception {
        return ((Number) broker.attribute(OFFLINE, "Value")).intValue();
    }

    private static Path firstPartition(Path directory) {
        return directory.resolve(FLOODED + "-0");
    }

    /** Returns the sizes of the first partition's files with this suffix, by name. */
    private static Map<Path, Long> sizes(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(firstPartition(directory))) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .collect(Collectors.toMap(
                            Path::getFileName, file -> file.toFile().length()));
        }
    }

    /** The disk is mounted in the broker's own namespace, so the path goes through /proc. */
    private static Path mountedDisk() throws Exception {
        return Path.of("/proc/" + broker.attribute("java.lang:type=Runtime", "Pid") + "/root" + disk);
    }
}
