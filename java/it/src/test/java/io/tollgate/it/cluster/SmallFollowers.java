package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.memory.PidFlood;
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

/**
 * A leader with a large heap takes a flood into one partition. Its followers have small heaps and
 * can refuse nobody, so only the last resort keeps them alive. The agent has no setting here. Each
 * test goes on with the log of the one before.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SmallFollowers {
    private static final int LEADER = 1;
    private static final int FOLLOWER = 2;
    private static final int NEW_REPLICA = 3;
    private static final String TOPIC = "flooded";

    private static final int SMALL_HEAP_MB = 128;
    private static final int ENTRY_BYTES = 440;
    /** Three or six times the small heap. */
    private static final int FLOOD = Size.of(3, 6) * (SMALL_HEAP_MB << 20) / ENTRY_BYTES;
    /**
     * A batch of the flood has 76 bytes, so these fill the first segment and begin a second one.
     */
    private static final int BEFORE_SNAPSHOT = 40_000;

    private static final int FIRST_SEGMENT_BYTES = 2 << 20;
    /** A follower appends up to 1 MiB at once. */
    private static final int ENTRIES_OF_A_FETCH = (1 << 20) / 76;
    /** The last resort is at half of this heap, and a writer may add a little more. */
    private static final long MOST_ENTRIES = (SMALL_HEAP_MB << 20) / 16 * 9 / ENTRY_BYTES + ENTRIES_OF_A_FETCH;

    private static final long FIRST_PID = 1_000_000;
    /** The producer that writes last, and whose answer might have been lost. */
    private static final long LATEST_PID = 7;

    private static final Progress PROGRESS = new Progress();
    private static final FaultyNetwork NETWORK = new FaultyNetwork();
    private static final Map<Integer, StateWatch> WATCHES = new HashMap<>();
    private static BrokerCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start() throws Exception {
        cluster = BrokerCluster.build(3, SmallFollowers::node);
        NETWORK.connect(FOLLOWER, cluster.node(FOLLOWER));
        cluster.start();
        PROGRESS.tell("a leader and two followers of Kafka %s serve", BrokerCluster.VERSION);
        admin = cluster.admin();
        NewTopic topic = new NewTopic(TOPIC, Map.of(0, List.of(LEADER, FOLLOWER)));
        Topics.create(admin, topic.configs(Map.of("segment.bytes", Integer.toString(FIRST_SEGMENT_BYTES))), 1);
        for (int id : List.of(FOLLOWER, NEW_REPLICA)) {
            WATCHES.put(id, new StateWatch(cluster.node(id)));
        }
    }

    private static BrokerBuilder node(int id) {
        BrokerBuilder node = Guarded.broker("small-followers-" + id).kafka(BrokerCluster.VERSION);
        if (id == LEADER) {
            // Its budget holds the whole flood.
            return node.heapMb(4_096).asInProduction();
        }
        // Few large fetches leave more of the machine to the flood.
        node.heapMb(SMALL_HEAP_MB).property("replica.fetch.min.bytes", "1000000");
        // For the time that it leads and nobody can fetch from it.
        node.property("replica.lag.time.max.ms", "600000");
        return id == FOLLOWER ? NETWORK.relayed(id, node) : node;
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
    void a_follower_stays_in_sync_under_a_flood_of_several_times_its_heap() throws Exception {
        flood(FIRST_PID, BEFORE_SNAPSHOT);
        awaitCaughtUp(FOLLOWER);
        AlterConfigOp largeSegments =
                new AlterConfigOp(new ConfigEntry("segment.bytes", ""), AlterConfigOp.OpType.DELETE);
        admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(largeSegments)))
                .all()
                .get();
        flood(FIRST_PID + BEFORE_SNAPSHOT, FLOOD);
        send(LEADER, LATEST_PID);
        awaitCaughtUp(FOLLOWER);

        BrokerProcess leader = cluster.node(LEADER);
        assertEquals(0L, leader.attribute("kafka.server:type=ReplicaManager,name=IsrShrinksPerSec", "Count"));
        assertEquals(0, Guarded.total(leader, "Forgotten"));
        assertLastResort(FOLLOWER, 0);
        report("a follower took the flood", FOLLOWER, 0);
    }

    @Test
    @Order(2)
    void a_new_replica_catches_up_from_the_start() throws Exception {
        cluster.reassign(admin, TOPIC, now -> List.of(LEADER, FOLLOWER, NEW_REPLICA));
        awaitCaughtUp(NEW_REPLICA);
        cluster.awaitInSync(admin, TOPIC);
        assertLastResort(NEW_REPLICA, 0);
        assertKnowsLatestProducer(NEW_REPLICA);
        report("a new replica caught up", NEW_REPLICA, 0);
    }

    /** Kafka then loads the snapshot of the first segment, and replays all of the flood. */
    @Test
    @Order(3)
    void a_follower_truncates_its_log() throws Exception {
        BrokerProcess follower = cluster.node(FOLLOWER);
        long end = endOffset(FOLLOWER);
        NETWORK.loseFetches(true);
        lead(FOLLOWER);
        send(FOLLOWER, -1);
        assertEquals(end + 1, endOffset(FOLLOWER));
        long forgotten = Guarded.total(follower, "ForgottenEarly");
        int logged = follower.log().length();

        lead(LEADER);
        NETWORK.loseFetches(false);
        // Two messages, so that the follower is behind until it has truncated its log.
        send(LEADER, -1);
        send(LEADER, -1);
        awaitCaughtUp(FOLLOWER);
        String log = follower.log().substring(logged);
        assertTrue(log.contains("Truncating to offset " + end), log);
        assertTrue(log.contains("Loading producer state from snapshot file"), log);

        assertLastResort(FOLLOWER, forgotten);
        cluster.awaitInSync(admin, TOPIC);
        assertKnowsLatestProducer(FOLLOWER);
        report("the follower truncated its log", FOLLOWER, forgotten);
    }

    private static void flood(long firstPid, int producerIds) throws Exception {
        try (PidFlood flood = new PidFlood(cluster.node(LEADER), TOPIC, 1, firstPid, producerIds)) {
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

    /**
     * Asserts that the broker has forgotten most of the flood, stayed within its bound, and said
     * so.
     */
    private static void assertLastResort(int id, long forgottenBefore) throws Exception {
        BrokerProcess broker = cluster.node(id);
        StateWatch watch = WATCHES.get(id);
        long budget = Guarded.total(broker, "HeapBudgetBytes");
        Eventually.assertEquals(true, () -> watch.mostBytes() > budget && watch.mostEntries() * ENTRY_BYTES > budget);
        Eventually.assertEquals(true, () -> broker.log().contains("WARN Tollgate forgets active producers: "));
        assertTrue(watch.mostBytes() <= MOST_ENTRIES * ENTRY_BYTES, watch.mostBytes() + " bytes");
        assertTrue(watch.mostEntries() <= MOST_ENTRIES, watch.mostEntries() + " entries");
        long forgotten = Guarded.total(broker, "ForgottenEarly") - forgottenBefore;
        assertTrue(forgotten >= FLOOD - MOST_ENTRIES, "only " + forgotten + " entries were forgotten");
        assertEquals(0, Guarded.total(broker, "Faults"));
        assertEquals(Outcome.RUNNING, broker.outcome());
    }

    /**
     * The last resort takes the oldest entries. So as a leader, the broker finds this duplicate.
     */
    private static void assertKnowsLatestProducer(int id) throws Exception {
        lead(id);
        long end = endOffset(id);
        send(id, LATEST_PID);
        assertEquals(end, endOffset(id), "a batch that was sent again was stored again");
    }

    private static void report(String what, int id, long forgottenBefore) throws Exception {
        PROGRESS.tell(
                "%s: %,d producer IDs, at most %,d entries and %d MiB of producer state, %,d forgotten early",
                what,
                BEFORE_SNAPSHOT + FLOOD,
                WATCHES.get(id).mostEntries(),
                WATCHES.get(id).mostBytes() >> 20,
                Guarded.total(cluster.node(id), "ForgottenEarly") - forgottenBefore);
    }
}
