package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.InstanceNotFoundException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A leader with a large heap takes a flood into one partition. Its followers have small heaps and
 * can refuse nobody. One has no setting, and packs the whole flood. The other has a share so small
 * that it moves the flood to disk. Each test goes on with the log of the one before.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Ci
class SmallFollowers {
    private static final int LEADER = 1;
    private static final int PACKS = 2;
    private static final int STORES = 3;
    private static final List<Integer> FOLLOWERS = List.of(PACKS, STORES);
    private static final String TOPIC = "flooded";

    private static final int SMALL_HEAP_MB = Size.of(76, 128);
    /** A budget of 262 KiB. */
    private static final String SMALL_SHARE = Double.toString(0.256 / SMALL_HEAP_MB);
    /** What the agent counts for an unpacked entry. */
    private static final int ENTRY_BYTES = 440;
    /** What an entry with one batch really takes in a stock broker. */
    private static final int STOCK_ENTRY_BYTES = 264;
    /**
     * Unpacked, these entries alone fill a small heap: once in CI, and four times for a release.
     */
    private static final int FLOOD = Size.of(1, 4) * (SMALL_HEAP_MB << 20) / STOCK_ENTRY_BYTES;
    /**
     * A batch of the flood has 76 bytes, so these fill the first segment and begin a second one.
     * The first has more producers than Kafka's own snapshot may hold under the small share.
     */
    private static final int BEFORE_SNAPSHOT = 120_000;

    private static final int FIRST_SEGMENT_BYTES = 8 << 20;
    /** No packed entry is smaller. */
    private static final int LEAST_PACKED_BYTES = 4;

    private static final long FIRST_PID = 1_000_000;
    /** The producer that writes last, and whose answer might have been lost. */
    private static final long LATEST_PID = 7;

    private static final int SAMPLES = 500;

    private static final Progress PROGRESS = new Progress();
    private static final FaultyNetwork NETWORK = new FaultyNetwork();
    private static final Map<Integer, StateWatch> WATCHES = new HashMap<>();
    private static BrokerCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        cluster = BrokerCluster.build(3, SmallFollowers::node);
        FOLLOWERS.forEach(id -> NETWORK.connect(id, cluster.node(id)));
        cluster.start();
        PROGRESS.tell("a leader and two followers of Kafka %s serve", BrokerCluster.VERSION);
        admin = cluster.admin();
        NewTopic topic = new NewTopic(TOPIC, Map.of(0, cluster.replicas(LEADER)));
        Topics.create(admin, topic.configs(Map.of("segment.bytes", Integer.toString(FIRST_SEGMENT_BYTES))), 1);
        for (int id : FOLLOWERS) {
            WATCHES.put(id, new StateWatch(cluster.node(id)));
        }
    }

    private static BrokerBuilder node(int id) {
        BrokerBuilder node = Guarded.broker("small-followers-" + id).kafka(BrokerCluster.VERSION);
        if (id == LEADER) {
            // Its budget holds the whole flood.
            return node.heapMb(4_096).asInProduction();
        }
        // The active controller takes up to 40 MiB for its buffers.
        node.roles("broker");
        // Few large fetches leave more of the machine to the flood.
        node.heapMb(SMALL_HEAP_MB).property("replica.fetch.min.bytes", "1000000");
        // For the time that it leads and nobody can fetch from it.
        node.property("replica.lag.time.max.ms", "600000");
        // A replica that was removed holds its entries until Kafka deletes its files.
        node.property("log.segment.delete.delay.ms", "100").property("log.initial.task.delay.ms", "100");
        if (id == STORES) {
            node.property("producer.id.quota.heap.share", SMALL_SHARE);
        }
        return NETWORK.relayed(id, node);
    }

    @AfterAll
    static void end() throws Exception {
        WATCHES.values().forEach(StateWatch::close);
        for (AutoCloseable part : new AutoCloseable[] {admin, cluster, NETWORK}) {
            if (part != null) {
                part.close();
            }
        }
    }

    @Test
    @Order(1)
    void followers_stay_in_sync_under_a_flood_that_would_fill_their_heap() throws Exception {
        flood(FIRST_PID, BEFORE_SNAPSHOT);
        awaitCaughtUp(PACKS);
        awaitCaughtUp(STORES);
        AlterConfigOp largeSegments =
                new AlterConfigOp(new ConfigEntry("segment.bytes", ""), AlterConfigOp.OpType.DELETE);
        admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(largeSegments)))
                .all()
                .get();
        flood(FIRST_PID + BEFORE_SNAPSHOT, FLOOD - BEFORE_SNAPSHOT);
        send(LEADER, LATEST_PID);
        awaitCaughtUp(PACKS);
        awaitCaughtUp(STORES);

        BrokerProcess leader = cluster.node(LEADER);
        assertEquals(0L, leader.attribute("kafka.server:type=ReplicaManager,name=IsrShrinksPerSec", "Count"));
        Packing.assertNothingLost(leader);
        for (int id : FOLLOWERS) {
            assertState("took the flood", id);
        }
    }

    /** Kafka then loads the snapshot of the first segment, and replays the rest of the flood. */
    @ParameterizedTest
    @ValueSource(ints = {PACKS, STORES})
    @Order(2)
    void a_follower_truncates_its_log(int id) throws Exception {
        BrokerProcess follower = cluster.node(id);
        long end = endOffset(id);
        // A new leader serves no offsets until its followers have confirmed its high watermark.
        lead(id);
        NETWORK.loseFetches(true);
        NETWORK.breakConnections();
        send(id, -1);
        assertEquals(end + 1, endOffset(id));
        int logged = follower.log().length();

        lead(LEADER);
        NETWORK.loseFetches(false);
        // Two messages, so that the follower is behind until it has truncated its log.
        send(LEADER, -1);
        send(LEADER, -1);
        awaitCaughtUp(PACKS);
        awaitCaughtUp(STORES);
        String log = follower.log().substring(logged);
        assertTrue(log.contains("Truncating to offset " + end), log);
        assertTrue(log.contains("Loading producer state from snapshot file"), log);

        assertState("truncated its log", id);
        assertRecognisesRetries(id);
    }

    @ParameterizedTest
    @ValueSource(ints = {PACKS, STORES})
    @Order(3)
    void a_new_replica_catches_up_from_the_start(int id) throws Exception {
        cluster.reassign(
                admin,
                TOPIC,
                now -> now.stream().filter(replica -> replica != id).toList());
        Eventually.assertEquals(0L, () -> Guarded.total(cluster.node(id), "PackedEntries"));
        Eventually.assertEquals(0L, () -> Guarded.total(cluster.node(id), "StoreBytes"));

        lead(LEADER);
        awaitCaughtUp(id);
        assertState("caught up from the start", id);
        assertRecognisesRetries(id);
    }

    private static void flood(long firstPid, int producerIds) throws Exception {
        try (Flood flood = Flood.atFullSpeed(cluster.node(LEADER), TOPIC, firstPid, producerIds)) {
            assertTrue(flood.await(1_200_000), flood.totals().toString());
            assertEquals(producerIds, flood.totals().accepted());
        }
    }

    /** @param pid its first batch is sent; -1 for a message without a producer ID */
    private static void send(int id, long pid) throws Exception {
        try (RawProducer raw = new RawProducer(cluster.node(id), "", 60_000)) {
            assertEquals(Errors.NONE, raw.send(TOPIC, 1, pid).error());
        }
    }

    private static void lead(int id) throws Exception {
        cluster.reassign(admin, TOPIC, now -> cluster.replicas(id));
    }

    private static long endOffset(int id) throws Exception {
        return (Long) cluster.node(id)
                .attribute("kafka.log:type=Log,name=LogEndOffset,topic=" + TOPIC + ",partition=0", "Value");
    }

    private static void awaitCaughtUp(int id) throws Exception {
        BrokerCluster.await("broker " + id + " to catch up", () -> {
            assertEquals(Outcome.RUNNING, cluster.node(id).outcome(), cluster.node(id)::output);
            try {
                return endOffset(id) == endOffset(LEADER);
            } catch (InstanceNotFoundException | IOException noLogOrNoBroker) {
                return false;
            }
        });
    }

    private static void assertState(String what, int id) throws Exception {
        BrokerProcess broker = cluster.node(id);
        StateWatch watch = WATCHES.get(id);
        long budget = Guarded.total(broker, "HeapBudgetBytes");
        PROGRESS.tell(
                "a follower with a budget of %,d KiB %s: at most %,d KiB of state; %s",
                budget >> 10, what, watch.mostBytes() >> 10, Packing.describe(broker));
        Eventually.assertEquals(FLOOD + 1L, broker::producerIdCount);
        // Producers that keep writing may stay unpacked beyond the budget. So the agent allows one
        // more unpacked entry for each that it had to unpack, as for the retries of earlier tests.
        long mostUnpacked = budget / ENTRY_BYTES + Guarded.total(broker, "Unpacked");
        Eventually.assertAtLeast(FLOOD - mostUnpacked, () -> Guarded.total(broker, "PackedEntries"));
        Eventually.assertContains("WARN Tollgate packs producers: ", broker::log);
        if (id == PACKS) {
            // A writer helps to pack only an eighth above the budget.
            assertWithin(budget * 5 / 4, watch);
        } else {
            Eventually.assertContains("WARN Tollgate moves producers to disk: ", broker::log);
            Eventually.assertAtLeast(FLOOD - budget / LEAST_PACKED_BYTES, () -> Guarded.total(broker, "StoredEntries"));
            // Entries are packed in slices, and one slice takes most of two such budgets.
            assertWithin(4 * budget, watch);
        }
        Packing.assertNothingLost(broker);
        assertEquals(Outcome.RUNNING, broker.outcome());
    }

    private static void assertWithin(long most, StateWatch watch) {
        assertTrue(watch.mostBytes() > 0 && watch.mostBytes() <= most, watch.mostBytes() + " bytes");
    }

    /** Lets the follower lead for a while. */
    private static void assertRecognisesRetries(int id) throws Exception {
        cluster.awaitInSync(admin, TOPIC);
        lead(id);
        long end = endOffset(id);
        send(id, LATEST_PID);
        try (RawProducer raw = new RawProducer(cluster.node(id), "", 60_000)) {
            for (long pid = FIRST_PID; pid < FIRST_PID + FLOOD; pid += FLOOD / SAMPLES) {
                assertEquals(Errors.NONE, raw.send(TOPIC, 1, pid).error());
            }
        }
        assertEquals(end, endOffset(id), "batches that were sent again were stored again");
        lead(LEADER);
    }
}
