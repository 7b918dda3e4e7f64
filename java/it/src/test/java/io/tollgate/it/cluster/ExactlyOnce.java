package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.Log;
import io.tollgate.it.cluster.Writer.Kind;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The agent takes entries out of Kafka's producer state, so a bug in it makes duplicates. Here
 * three brokers move every entry that they can to disk, while real producers write and lose
 * answers. Brokers restart and crash, and leaders move. For a while the stores are blocked, and the
 * brokers refuse a flood. Each acknowledged message must be in the log once and in order.
 */
@Ci
class ExactlyOnce {
    private static final int NODES = 3;
    private static final int PARTITIONS_EACH = 4;
    private static final int PARTITIONS = NODES * PARTITIONS_EACH;
    private static final String TOPIC = "orders";
    private static final String APP = "app";
    private static final String ROGUE = "rogue";

    private static final int HEAP_MB = 384;
    private static final double SHARE = 0.0001;
    /** These entries are beyond the stock limit. */
    private static final int FIRST_FLOOD = 2_000;
    // Requests per second.
    private static final double SLOW_FLOOD = 20;
    private static final double FAST_FLOOD = 320;

    private static final int CONNECTIONS_EACH = 12;
    /** Far above the IDs that the brokers give to real producers. */
    private static final long FIRST_FLOOD_ID = 1_000_000_000;

    private static final long MOST_FLOOD_IDS = 2_000_000;
    private static final int ROUNDS = Size.of(1, NODES);
    private static final Pattern CAUSE = Pattern.compile("Out of order sequence number.*");

    private final Progress progress = new Progress();
    private final FaultyNetwork network = new FaultyNetwork();
    /** Writers that pause, with their producer IDs. */
    private final Map<Writer, Long> pausing = new HashMap<>();

    private BrokerCluster cluster;
    private Admin admin;
    private Writers writers;
    private Flood flood;

    @BeforeEach
    void start() throws Exception {
        cluster = BrokerCluster.build(
                NODES,
                id -> network.relayed(id, Guarded.broker("exactly-once-" + id))
                        .kafka(BrokerCluster.VERSION)
                        .heapMb(HEAP_MB)
                        .jvmArgument(Packing.ALL)
                        .jvmArgument(Packing.ALL_TO_DISK)
                        .users(APP, ROGUE)
                        .property(
                                "producer.id.quota.heap.share",
                                BigDecimal.valueOf(SHARE).toPlainString())
                        .property(Guarded.MAX_THROTTLE, "100"));
        for (int id = 1; id <= NODES; id++) {
            network.connect(id, cluster.node(id));
        }
        cluster.start();
        progress.tell("three brokers of Kafka %s serve", BrokerCluster.VERSION);
        admin = cluster.admin();
        cluster.createTopic(TOPIC, PARTITIONS_EACH);
        writers = new Writers(cluster, network, TOPIC);
    }

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable part : new AutoCloseable[] {writers, flood, admin, cluster, network}) {
            if (part != null) {
                part.close();
            }
        }
    }

    @Test
    void each_acknowledged_message_is_in_the_log_once_and_in_order() throws Exception {
        startWriters();
        flood = floodAllLeaders();
        flood.pauseAt(FIRST_FLOOD / PARTITIONS_EACH + 1);
        restartAndCrash(1);
        comeBackFromDisk();

        flood.pauseAt(Long.MAX_VALUE);
        refuseWhileStoresAreBlocked();
        comeBack();
        restart(NODES, true);

        for (int round = 2; round <= ROUNDS; round++) {
            restartAndCrash(round);
            comeBack();
        }

        flood.close();
        writers.finish();
        assertAnswersWereLost();
        assertLog();
    }

    /** Each ID writes to the partitions that one broker led at first, wherever they are now. */
    private Flood floodAllLeaders() {
        List<Flood.Client> clients = new ArrayList<>();
        for (int i = 0; i < cluster.size() * CONNECTIONS_EACH; i++) {
            int first = i % cluster.size() * PARTITIONS_EACH;
            clients.add(new Flood.Client(
                    List.of(LeaderConnection.route(cluster, admin, ROGUE, TOPIC, first)),
                    // With acks=all, followers on a busy machine stay within a budget.
                    Flood.newProducer(TOPIC, first, PARTITIONS_EACH, -1),
                    Errors.NOT_LEADER_OR_FOLLOWER::equals));
        }
        return new Flood(clients, FIRST_FLOOD_ID, SLOW_FLOOD, MOST_FLOOD_IDS);
    }

    private long floodEntries() {
        return flood.totals().accepted() * PARTITIONS_EACH;
    }

    /** Each partition gets a writer that pauses, and a busy one. */
    private void startWriters() throws Exception {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            writers.add(APP, partition, Kind.values()[partition % Kind.values().length]);
        }
        writers.burst(writers.all(), 0);
        for (Writer writer : writers.all()) {
            List<Long> producerIds = producerIds(writer.partition / PARTITIONS_EACH + 1, writer.partition);
            assertEquals(1, producerIds.size());
            pausing.put(writer, producerIds.get(0));
        }
        for (int partition = 0; partition < PARTITIONS; partition++) {
            writers.keepBusy(writers.add(APP, partition, partition % 2 == 0 ? Kind.IDEMPOTENT : Kind.TRANSACTIONAL));
        }
        writers.awaitProgress();
        progress.tell("%d writers are busy, and %d pause", PARTITIONS, pausing.size());
    }

    private void refuseWhileStoresAreBlocked() throws Exception {
        for (int id = 1; id <= NODES; id++) {
            Store.block(cluster.node(id));
        }
        flood.setRate(FAST_FLOOD);
        awaitOnAll("HeapRefusals");
        startRefusedWriters();
        flood.setRate(SLOW_FLOOD);
        for (int id = 1; id <= NODES; id++) {
            Store.unblock(cluster.node(id));
        }
        assertKnownToAll();
    }

    /**
     * Real producers of the user that floods. A refusal must not change the order of their batches.
     */
    private void startRefusedWriters() throws Exception {
        List<Writer> refused = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition += 2) {
            refused.add(writers.add(ROGUE, partition, Kind.IDEMPOTENT));
        }
        refused.forEach(writers::keepBusy);
        BrokerCluster.await(
                "the refusal of a real producer", () -> refused.stream().anyMatch(Writer::wasThrottled));
        progress.tell("all brokers refuse the flood, after %,d entries", floodEntries());
    }

    private void comeBackFromDisk() throws Exception {
        BrokerCluster.await("the first flood", () -> floodEntries() >= FIRST_FLOOD);
        assertKnownToAll();
        for (int id = 1; id <= NODES; id++) {
            BrokerProcess node = cluster.node(id);
            BrokerCluster.await(
                    "most entries to be on disk",
                    () -> Guarded.total(node, "StoredEntries") > 0.9 * node.producerIdCount());
        }
        comeBack();
        for (int id = 1; id <= NODES; id++) {
            Packing.assertNothingLost(cluster.node(id));
            assertTrue(total(id, "Unpacked") >= pausing.size(), "broker " + id + " has used few packed entries");
        }
    }

    private void assertKnownToAll() throws Exception {
        for (Writer writer : pausing.keySet()) {
            assertEquals(NODES, brokersThatKnow(writer), "brokers that know " + writer.clientId() + ", " + writer.kind);
        }
    }

    private void comeBack() throws Exception {
        writers.burst(List.copyOf(pausing.keySet()), Writers.LONGEST_SILENCE_MS / 2);
        progress.tell("the writers that paused have come back");
        for (int id = 1; id <= NODES; id++) {
            progress.tell(
                    "broker %d since its start: %s, %,d requests refused",
                    id, Packing.describe(cluster.node(id)), total(id, "HeapRefusals"));
            assertEquals(0, total(id, "Faults"));
        }
    }

    private void restartAndCrash(int first) throws Exception {
        restart(first, false);
        moveLeaders();
        restart(first % NODES + 1, true);
        moveLeaders();
    }

    private void restart(int id, boolean crashes) throws Exception {
        BrokerProcess node = cluster.node(id);
        assertEquals(0, total(id, "Faults"));
        if (crashes) {
            node.kill();
        } else {
            node.stop();
        }
        // The other two must answer the retries. After its start this broker recognises only the
        // last batch of each producer, also without the agent: see RetryAfterRestart.
        writers.awaitProgress();
        node.start();
        cluster.awaitInSync(admin, TOPIC);
        cluster.leadAsPreferred(admin, TOPIC);
        writers.awaitProgress();
        progress.tell("broker %d is back after %s", id, crashes ? "kill -9" : "a clean stop");
    }

    private void moveLeaders() throws Exception {
        cluster.moveLeaders(admin, TOPIC);
        progress.tell("all leaders have moved");
    }

    private void assertAnswersWereLost() {
        long allLost = 0;
        long allSentAgain = 0;
        for (Writer writer : writers.all()) {
            int lost = network.lostAnswers(writer.clientId());
            long sentAgain = writer.batchesSentAgain();
            assertTrue(
                    lost > 0 && sentAgain >= lost,
                    writer.clientId() + " lost " + lost + " answers, and sent " + sentAgain + " batches again");
            allLost += lost;
            allSentAgain += sentAgain;
        }
        progress.tell(
                "%d writers lost %,d answers, and sent %,d batches again",
                writers.all().size(), allLost, allSentAgain);
    }

    private void assertLog() {
        // The flood's messages have no colon.
        List<String> log = Log.read(cluster.node(1), TOPIC, PARTITIONS).stream()
                .filter(value -> value.contains(":"))
                .toList();
        int aborted = writers.all().stream().mapToInt(Writer::abortedMessages).sum();
        assertTrue(aborted > 0);
        assertEquals(
                List.of(),
                log.stream().filter(value -> value.startsWith(Writer.ABORTED)).toList());
        try {
            Log.assertExactlyOnceInOrder(log, writers.messages());
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + ". The brokers said: " + causesOfDuplicates(), e);
        }
        progress.tell(
                "%,d messages are in the log once and in order, beside %,d of the flood and %,d aborted ones",
                log.size(), floodEntries(), aborted);
    }

    /** Returns the batches that Kafka did not recognise as retries. */
    private List<String> causesOfDuplicates() {
        return IntStream.rangeClosed(1, NODES)
                .boxed()
                .flatMap(id -> cluster.node(id)
                        .log()
                        .lines()
                        .flatMap(line -> CAUSE.matcher(line).results())
                        .limit(5)
                        .map(cause -> "broker " + id + ": " + cause.group()))
                .toList();
    }

    private void awaitOnAll(String counter) throws Exception {
        for (int id = 1; id <= NODES; id++) {
            int node = id;
            BrokerCluster.await(counter + " of broker " + id + " to grow", () -> total(node, counter) > 0);
        }
    }

    private long total(int id, String attribute) throws Exception {
        return Guarded.total(cluster.node(id), attribute);
    }

    private int brokersThatKnow(Writer writer) throws Exception {
        int brokers = 0;
        for (int id = 1; id <= NODES; id++) {
            brokers += producerIds(id, writer.partition).contains(pausing.get(writer)) ? 1 : 0;
        }
        return brokers;
    }

    /** Asks Kafka itself, whether this broker leads the partition or follows. */
    private List<Long> producerIds(int id, int partition) throws Exception {
        TopicPartition asked = new TopicPartition(TOPIC, partition);
        return admin
                .describeProducers(List.of(asked), new DescribeProducersOptions().brokerId(id))
                .partitionResult(asked)
                .get()
                .activeProducers()
                .stream()
                .map(ProducerState::producerId)
                .toList();
    }
}
