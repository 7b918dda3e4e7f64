package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Tools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.cluster.Writer.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker uploads segments while most of its entries are packed. A new replica then starts from
 * the remote tier, and becomes the leader. The remote tier is a folder, by LocalTieredStorage of
 * Kafka's own tests.
 *
 * <p>Kafka deletes the snapshot that it has downloaded before it loads it, also without the agent.
 * So the replica knows only what it has fetched from the leader. The test then puts the snapshot in
 * place itself. With it the replica must know what was open, transactional or newest, and say that
 * it lacks the rest.
 */
@Ci
class TieredStorage {
    private static final int FIRST_LEADER = 1;
    private static final int NEW_REPLICA = 2;
    private static final String TOPIC = "tiered";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final String MINOR = BrokerCluster.VERSION.substring(0, BrokerCluster.VERSION.lastIndexOf('.'));
    private static final String PLUGIN_VERSION = BrokerBuilder.NEWEST.startsWith(MINOR + ".") ? "newest" : MINOR;
    private static final Path PLUGIN = BuildTree.itTarget().resolve("remote-storage-" + PLUGIN_VERSION);

    private static final int HEAP_MB = 128;
    /** The most that Kafka's snapshots hold of packed logs, whatever the share. */
    private static final int SNAPSHOT_ENTRIES = (HEAP_MB << 20) / 4 / 440;

    private static final int SEGMENT_BYTES = 4 << 20;
    /** A batch of the flood has 76 bytes. */
    private static final int SEGMENT_ENTRIES = SEGMENT_BYTES / 76;

    // Three floods, one after the other. The second ends just before the second segment does.
    private static final long OLDEST_PID = 1_000_000;
    private static final int OLDEST = 2 * SEGMENT_ENTRIES - 21_000;
    // The IDs fall from flood to flood, because the newest entries need not have the highest IDs.
    private static final long NEWEST_UPLOADED_PID = 500_000;
    private static final int NEWEST_UPLOADED = 20_000;
    private static final long LAST_PID = 100_000;
    private static final int LAST = 5_000;
    private static final int FLOOD = OLDEST + NEWEST_UPLOADED + LAST;

    private static final int SAMPLE_EVERY = 100;

    private final Progress progress = new Progress();

    @TempDir
    private Path remote;

    private BrokerCluster cluster;
    private Admin admin;

    @BeforeEach
    void start() throws Exception {
        Tools.require(Files.isDirectory(PLUGIN), "java/it/pom.xml fetches no remote storage for this Kafka");
        cluster = BrokerCluster.start(2, this::node);
        admin = cluster.admin();
        Map<String, String> settings = Map.of(
                "remote.storage.enable", "true",
                "segment.bytes", Integer.toString(SEGMENT_BYTES),
                "local.retention.bytes", "1");
        Topics.create(admin, new NewTopic(TOPIC, Map.of(0, List.of(FIRST_LEADER))).configs(settings), 1);
        progress.tell("two brokers of Kafka %s serve, with tiered storage", BrokerCluster.VERSION);
    }

    private BrokerBuilder node(int id) {
        return Guarded.broker("tiered-" + id)
                .kafka(BrokerCluster.VERSION)
                .heapMb(HEAP_MB)
                .property("producer.id.quota.heap.share", "0.02")
                .property("remote.log.storage.system.enable", "true")
                .property("remote.log.storage.manager.class.path", PLUGIN + "/*")
                .property(
                        "remote.log.storage.manager.class.name",
                        "org.apache.kafka.server.log.remote.storage.LocalTieredStorage")
                .property("rsm.config.dir", remote.toString())
                .property("remote.log.metadata.manager.listener.name", "CLIENT")
                .property("rlmm.config.remote.log.metadata.topic.num.partitions", "1")
                .property("rlmm.config.remote.log.metadata.topic.replication.factor", "2")
                .property("remote.log.manager.task.interval.ms", "500")
                .property("log.initial.task.delay.ms", "500")
                .property("log.retention.check.interval.ms", "500");
    }

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable part : new AutoCloseable[] {admin, cluster}) {
            if (part != null) {
                part.close();
            }
        }
    }

    @Test
    void the_remote_tier_has_what_was_open_transactional_or_newest() throws Exception {
        // The first transaction of writer 0 is aborted, and that of writer 1 is committed.
        try (Writer open = new Writer(cluster, "", TOPIC, 0, 0, Kind.LEAVES_OPEN, Writer.LONG_PATIENCE_MS);
                Writer idle = new Writer(cluster, "", TOPIC, 0, 1, Kind.TRANSACTIONAL, Writer.LONG_PATIENCE_MS)) {
            idle.burst();
            ProducerState idleEntry = onlyEntryAfterItsTransaction();
            open.burst();
            flood(OLDEST_PID, OLDEST);
            flood(NEWEST_UPLOADED_PID, NEWEST_UPLOADED);
            flood(LAST_PID, LAST);
            // Kafka uploads nothing behind an open transaction. In the snapshots it stays open.
            open.finish();
            awaitUpload();
            assertRecognised(FIRST_LEADER, OLDEST_PID, OLDEST);
            Packing.assertNothingLost(cluster.node(FIRST_LEADER));

            takeOver();
            assertRecognised(NEW_REPLICA, LAST_PID + LAST / 2, LAST / 2);

            restartWithUploadedSnapshot();
            assertRecognised(NEW_REPLICA, NEWEST_UPLOADED_PID, NEWEST_UPLOADED);
            assertRecognised(NEW_REPLICA, LAST_PID, LAST);
            assertRefusesGap(idleEntry);
            assertEquals(1, storedAgain(NEW_REPLICA, OLDEST_PID, 1), "the oldest entry is not in the remote tier");

            idle.burst();
            open.burst();
            open.finish();
            // A replica that had missed the open transaction would show its aborted messages.
            assertLog(open, idle);
        }
        for (String counter : List.of("HeapStep", "HeapRefusals", "Faults")) {
            assertEquals(0, Guarded.total(cluster.node(NEW_REPLICA), counter), counter);
        }
    }

    private ProducerState onlyEntryAfterItsTransaction() throws Exception {
        // The marker comes after the commit has returned, and may raise the epoch.
        Eventually.assertThat(
                "no open transaction",
                () -> entries().get(0),
                entry -> entry.currentTransactionStartOffset().isEmpty());
        return entries().get(0);
    }

    private List<ProducerState> entries() throws Exception {
        return admin.describeProducers(List.of(PARTITION))
                .partitionResult(PARTITION)
                .get()
                .activeProducers();
    }

    private void flood(long firstPid, int producerIds) throws Exception {
        try (Flood flood = Flood.atFullSpeed(cluster.node(FIRST_LEADER), TOPIC, firstPid, producerIds)) {
            assertTrue(flood.await(300_000), flood.totals().toString());
            assertEquals(producerIds, flood.totals().accepted());
        }
    }

    /** Returns when the leader has uploaded two segments, and deleted its own copies. */
    private void awaitUpload() throws Exception {
        BrokerProcess leader = cluster.node(FIRST_LEADER);
        Packing.awaitMostPacked(leader);
        BrokerCluster.await("the upload", () -> offset(OffsetSpec.earliestLocal()) > OLDEST + NEWEST_UPLOADED);
        assertEquals(0, offset(OffsetSpec.earliest()));
        // The count follows the version and the checksum.
        int most = ByteBuffer.wrap(Files.readAllBytes(latestUploadedSnapshot())).getInt(6);
        // Beside them are the marker and the open transaction.
        assertTrue(most > NEWEST_UPLOADED && most <= SNAPSHOT_ENTRIES + 2, most + " entries");
        progress.tell("a snapshot of %,d entries is uploaded; the leader has %s", most, Packing.describe(leader));
    }

    /** The name of an uploaded file begins with the first offset of its segment. */
    private Path latestUploadedSnapshot() throws IOException {
        try (Stream<Path> files = Files.walk(remote)) {
            return files.filter(file -> file.toString().endsWith(".snapshot"))
                    .max(Comparator.comparing(Path::getFileName))
                    .orElseThrow();
        }
    }

    private void takeOver() throws Exception {
        cluster.reassign(admin, TOPIC, now -> List.of(NEW_REPLICA));
        assertTrue(offset(OffsetSpec.earliestLocal()) > OLDEST + NEWEST_UPLOADED, "it has fetched the whole log");
        progress.tell(
                "a replica from the remote tier leads, and knows %,d of %,d producers",
                cluster.node(NEW_REPLICA).producerIdCount(), FLOOD);
    }

    /**
     * After a crash, Kafka loads the snapshot at the start of the local log, and replays the rest.
     */
    private void restartWithUploadedSnapshot() throws Exception {
        BrokerProcess replica = cluster.node(NEW_REPLICA);
        String name = String.format(Locale.ROOT, "%020d.snapshot", offset(OffsetSpec.earliestLocal()));
        replica.kill();
        Path snapshot = replica.data().resolve(PARTITION.toString()).resolve(name);
        Files.copy(latestUploadedSnapshot(), snapshot, StandardCopyOption.REPLACE_EXISTING);
        replica.start();
        cluster.leadAsPreferred(admin, TOPIC);
        assertTrue(replica.log().contains("WARN " + Packing.LOST + " " + PARTITION));
        // Beside the flood are two writers, and up to three producers of the remote tier's
        // metadata.
        long others = replica.producerIdCount() + Guarded.total(replica, "Forgotten") - FLOOD;
        assertTrue(others >= 2 && others <= 5, "each entry is known or counted as forgotten, but " + others);
        progress.tell("with the uploaded snapshot it has %s", Packing.describe(replica));
    }

    private void assertRecognised(int id, long firstPid, int producerIds) throws Exception {
        assertEquals(0, storedAgain(id, firstPid, producerIds), "retries of the IDs from " + firstPid);
    }

    /** Sends a sample of a flood's batches again, and returns how many the broker has stored. */
    private long storedAgain(int id, long firstPid, int producerIds) throws Exception {
        long end = offset(OffsetSpec.latest());
        try (RawProducer raw = new RawProducer(cluster.node(id), "", 60_000)) {
            for (long pid = firstPid; pid < firstPid + producerIds; pid += SAMPLE_EVERY) {
                assertEquals(
                        Errors.NONE,
                        raw.send(TOPIC, 0, 1, pid, (short) 0, 0, (short) -1).error());
            }
        }
        return offset(OffsetSpec.latest()) - end;
    }

    /** A broker takes any sequence number from a producer that it does not know. */
    private void assertRefusesGap(ProducerState entry) throws Exception {
        try (RawProducer raw = new RawProducer(cluster.node(NEW_REPLICA), "", 60_000)) {
            RawProducer.Answer answer =
                    raw.send(TOPIC, 0, 1, entry.producerId(), (short) entry.producerEpoch(), 1_000, (short) -1);
            assertEquals(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, answer.error());
        }
    }

    private void assertLog(Writer open, Writer idle) throws Exception {
        Eventually.assertEquals(
                List.of(),
                () -> entries().stream()
                        .filter(entry -> entry.currentTransactionStartOffset().isPresent())
                        .toList());
        // The flood's messages have no colon.
        List<String> log = Log.read(cluster.node(NEW_REPLICA), TOPIC, 1).stream()
                .filter(value -> value.contains(":"))
                .toList();
        assertTrue(open.abortedMessages() > 0);
        assertEquals(
                List.of(),
                log.stream().filter(value -> value.startsWith(Writer.ABORTED)).toList());
        Log.assertExactlyOnceInOrder(log, new int[] {open.messages(), idle.messages()});
        progress.tell("it knows the transactional producers and the newest ones, and hides the aborted messages");
    }

    private long offset(OffsetSpec which) throws Exception {
        return admin.listOffsets(Map.of(PARTITION, which))
                .partitionResult(PARTITION)
                .get()
                .offset();
    }
}
