package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.RawProducer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Restarts brokers, moves leaders and changes quotas in a cluster of three brokers under load.
 *
 * <p>The brokers have no default rate, so thousands of producers can start without a limit. Then
 * the default user gets a quota of 50 per hour through the Admin API. From then on, each of them
 * must pass on every broker, because a partition knows it. The brokers pack every entry that they
 * can, so nearly every batch is checked against an entry that was packed.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Release
class ThreeBrokers {
    private static final int NODES = 3;
    private static final int PARTITIONS_EACH = 4;
    private static final int PARTITIONS = NODES * PARTITIONS_EACH;
    private static final int ACTIVE = Size.of(1_200, 5_000);
    private static final int REAL = 20;
    private static final int RATE = 50;
    private static final int PER_SECOND = 800;
    /**
     * The least share of new IDs that must count as new. The filter takes one in a thousand for
     * known.
     */
    private static final double LEAST = 0.99;

    private static final String TOPIC = "active";

    private static final Progress PROGRESS = new Progress();
    private static BrokerCluster cluster;
    private static Admin admin;
    private static QuotaAdmin quotas;
    private static ActiveProducers active;
    private static Writers real;
    /** What each broker had counted of the load when the quota was set; 0 after a restart. */
    private static final UserCounts[] BASE = new UserCounts[NODES + 1];

    private static long nextPid = 10_000_000;

    @BeforeAll
    static void start() throws Exception {
        cluster = BrokerCluster.start(
                NODES,
                id -> Guarded.broker("cluster-" + id)
                        .kafka(BrokerCluster.VERSION)
                        .heapMb(384)
                        .jvmArgument(Packing.ALL)
                        .users("app", "rogue", "mover", "alice", "bob")
                        .property(Guarded.MAX_THROTTLE, "20"));
        PROGRESS.tell("three brokers of Kafka %s serve", BrokerCluster.VERSION);
        admin = cluster.admin();
        quotas = new QuotaAdmin(cluster.node(1));
        cluster.createTopic(TOPIC, PARTITIONS_EACH);
        active = new ActiveProducers(cluster, "app", TOPIC, PARTITIONS, ACTIVE, PER_SECOND);
        real = Writers.steady(cluster, "app", TOPIC, PARTITIONS, ACTIVE, REAL);
        awaitRound();
        quotas.set(QuotaAdmin.DEFAULT_USER, RATE);
        long admitted = 0;
        for (int id = 1; id <= NODES; id++) {
            int node = id;
            Eventually.assertEquals((double) RATE, () -> counts(node).quota());
            BASE[id] = counts(id);
            admitted += BASE[id].admitted();
            assertEquals(
                    ACTIVE + REAL,
                    cluster.node(id).producerIdCount(),
                    "with three replicas each broker holds them all");
        }
        assertTrue(
                admitted <= ACTIVE + REAL && admitted >= LEAST * (ACTIVE + REAL),
                admitted + " admitted while there was no limit");
        PROGRESS.tell("%,d producers are at work, and new ones are limited to %d per hour", ACTIVE + REAL, RATE);
    }

    @AfterAll
    static void end() throws Exception {
        try {
            if (real != null) {
                real.close();
            }
            if (active != null) {
                active.close();
            }
            if (admin != null) {
                admin.close();
            }
        } finally {
            if (cluster != null) {
                cluster.close();
            }
        }
    }

    private interface Action {
        void run() throws Exception;
    }

    @Test
    @Order(1)
    void a_rolling_restart_disturbs_and_charges_no_producer() throws Exception {
        for (int id = 1; id <= NODES; id++) {
            BrokerProcess node = cluster.node(id);
            BASE[id].assertUncharged(counts(id));
            long uncharged = step("restart of broker " + id, id, () -> {
                node.stop();
                assertEquals(128 + 15, node.exitCode(), "SIGTERM was enough");
                node.start();
                cluster.awaitInSync(admin, TOPIC);
                cluster.leadAsPreferred(admin, TOPIC);
            });
            int own = 0;
            for (int partition = (id - 1) * PARTITIONS_EACH; partition < id * PARTITIONS_EACH; partition++) {
                own += active.of(partition);
            }
            assertTrue(
                    counts(id).reRecorded() >= LEAST * own,
                    own + " producers came to a broker that knew none, but " + counts(id));
            assertTrue(uncharged >= LEAST * own, "only " + uncharged + " of " + own + " passed uncharged");
        }
    }

    @Test
    @Order(2)
    void moving_all_leaders_disturbs_and_charges_no_producer() throws Exception {
        long uncharged = 0;
        for (int move = 1; move <= NODES; move++) {
            uncharged += step("move of all leaders, " + move, 0, () -> cluster.moveLeaders(admin, TOPIC));
        }
        assertTrue(uncharged >= ACTIVE, "only " + uncharged + " came to a broker that did not know them");
    }

    @Test
    @Order(3)
    void every_message_of_the_producers_is_in_the_log_once_and_in_order() throws Exception {
        int[] sent = Arrays.copyOf(active.stop(), ACTIVE + REAL);
        real.finish();
        System.arraycopy(real.messages(), 0, sent, ACTIVE, REAL);
        assertEquals(List.of(), active.failed());
        List<String> log = Log.read(cluster.node(1), TOPIC, PARTITIONS);
        Log.assertExactlyOnceInOrder(log, sent);
        PROGRESS.tell("%,d messages are in the log, once each and in order", log.size());
        for (int id = 1; id <= NODES; id++) {
            BrokerProcess node = cluster.node(id);
            assertEquals(ACTIVE + REAL, node.producerIdCount());
            Packing.awaitMostPacked(node);
            assertTrue(Guarded.total(node, "Unpacked") >= ACTIVE, "broker " + id + " has used few packed entries");
            PROGRESS.tell("broker %d since its start: %s", id, Packing.describe(node));
        }
    }

    @Test
    @Order(4)
    void a_rogue_that_moves_from_broker_to_broker_is_limited_on_each() throws Exception {
        int laps = 3;
        int each = 60;
        cluster.createTopic("rogue", PARTITIONS_EACH);
        long[] before = new long[NODES + 1];
        int[] admitted = new int[NODES + 1];
        for (int id = 1; id <= NODES; id++) {
            before[id] = cluster.node(id).producerIdCount();
        }
        long start = System.nanoTime();
        for (int lap = 0; lap < laps; lap++) {
            for (int id = 1; id <= NODES; id++) {
                try (RawProducer raw = new RawProducer(cluster.node(id), "rogue", 30_000)) {
                    for (int i = 0; i < each; i++) {
                        RawProducer.Answer answer = raw.send(
                                "rogue", (id - 1) * PARTITIONS_EACH, PARTITIONS_EACH, nextPid++, (short) 0, 0, (short)
                                        -1);
                        assertTrue(
                                answer.error() == Errors.NONE || answer.error() == Errors.REQUEST_TIMED_OUT,
                                answer.toString());
                        admitted[id] += answer.error() == Errors.NONE ? 1 : 0;
                    }
                }
            }
        }
        int bound = (int) Math.floor(RATE + RATE * (System.nanoTime() - start) / 3.6e12);
        int all = Arrays.stream(admitted).sum();
        for (int id = 1; id <= NODES; id++) {
            assertEquals(admitted[id], Guarded.of(cluster.node(id), "rogue", "Admitted"));
            assertTrue(
                    admitted[id] >= RATE && admitted[id] <= bound,
                    "broker " + id + " admitted " + admitted[id] + " of at most " + bound);
            // Each broker has a replica of each partition, so it holds the IDs that any of them
            // admitted.
            long after = before[id] + (long) all * PARTITIONS_EACH;
            BrokerProcess node = cluster.node(id);
            Eventually.assertEquals(after, node::producerIdCount);
            PROGRESS.tell(
                    "rogue on broker %d: %d new IDs, %d admitted, at most %d; ProducerIdCount %,d to %,d",
                    id, laps * each, admitted[id], bound, before[id], after);
        }
    }

    @Test
    @Order(5)
    void a_rogue_is_limited_on_each_broker_while_leaders_move() throws Exception {
        int moves = Size.of(6, 12);
        cluster.createTopic("moving", 1);
        long start = System.nanoTime();
        List<Flood> rogue = IntStream.rangeClosed(1, NODES)
                .mapToObj(ThreeBrokers::floodWhoeverLeads)
                .toList();
        try {
            // Move leaders until the quota is used up on each broker, and then so many times more.
            int before = 0;
            while (!throttledOnAll("mover")) {
                cluster.moveLeaders(admin, "moving");
                assertTrue(++before < 1_000, "the quota is not reached");
            }
            for (int move = 0; move < moves; move++) {
                cluster.moveLeaders(admin, "moving");
            }
            rogue.forEach(Flood::close);
            int bound = (int) Math.floor(RATE + RATE * (System.nanoTime() - start) / 3.6e12);
            for (int id = 1; id <= NODES; id++) {
                Flood.Totals totals = rogue.get(id - 1).totals();
                assertEquals(totals.sent(), totals.accepted() + totals.refused(), "a connection broke");
                long admitted = Guarded.of(cluster.node(id), "mover", "Admitted");
                PROGRESS.tell(
                        "broker %d took %d new IDs over %d moves of leaders, and charged %d, at most %d",
                        id, totals.accepted(), before + moves, admitted, bound);
                // A request that is checked just before a move may be appended just after it. Kafka
                // may also refuse a request that was charged, because the leader has moved on.
                assertTrue(totals.accepted() <= admitted + before + moves, "broker " + id);
                assertTrue(admitted >= RATE && admitted <= bound, "broker " + id);
            }
        } finally {
            rogue.forEach(Flood::stop);
        }
    }

    /**
     * New producers of each partition come to this broker, so some arrive while it is becoming the
     * leader. With acks=1, the answer says whether it has appended the batch.
     */
    private static Flood floodWhoeverLeads(int id) {
        List<Flood.Route> route = List.of(() -> new RawProducer(cluster.node(id), "mover", 60_000));
        List<Flood.Client> clients = IntStream.range(0, NODES)
                .mapToObj(partition -> new Flood.Client(route, Flood.newProducer("moving", partition, 1, 1)))
                .toList();
        return new Flood(clients, id * 20_000_000L, 200 * NODES, 1_000_000);
    }

    @Test
    @Order(6)
    void changes_of_quotas_reach_all_brokers() throws Exception {
        int rounds = Size.of(3, 10);
        cluster.createTopic("quotas", 1);
        for (String user : List.of("alice", "bob")) {
            for (int id = 1; id <= NODES; id++) {
                assertEquals(Errors.NONE, bring(id, user));
            }
        }
        List<Double> times = new ArrayList<>();
        try (QuotaSpread spread = new QuotaSpread(cluster)) {
            for (int round = 1; round <= rounds; round++) {
                double ofAlice = 1_000 + round;
                double ofAll = 2_000 + round;
                times.add(spread.measureMs(() -> quotas.set(QuotaAdmin.user("alice"), ofAlice), "alice", ofAlice));
                times.add(spread.measureMs(() -> quotas.set(QuotaAdmin.DEFAULT_USER, ofAll), "bob", ofAll));
                times.add(spread.measureMs(() -> quotas.remove(QuotaAdmin.user("alice")), "alice", ofAll));
                times.add(spread.measureMs(() -> quotas.remove(QuotaAdmin.DEFAULT_USER), "bob", Double.NaN));
            }
        }
        double[] spreadMs =
                times.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        double longest = spreadMs[times.size() - 1];
        PROGRESS.tell(
                "%d changes of quotas: on the last broker after %.0f ms at the median, %.0f ms at the longest",
                times.size(), spreadMs[times.size() / 2], longest);
        // The goal is one second. The limit is higher, because the machine may be busy.
        assertTrue(longest < 10_000, longest + " ms");
    }

    @Test
    @Order(7)
    void quotas_set_and_removed_while_a_broker_is_down_hold_there_once_it_is_back() throws Exception {
        quotas.set(QuotaAdmin.user("bob"), 9);
        BrokerProcess down = cluster.node(NODES);
        Eventually.assertEquals(1L, () -> Guarded.total(down, "OwnQuotas"));
        down.stop();
        quotas.set(QuotaAdmin.user("alice"), 7);
        quotas.set(QuotaAdmin.DEFAULT_USER, 5);
        quotas.remove(QuotaAdmin.user("bob"));
        down.start();
        cluster.awaitInSync(admin, "quotas");
        cluster.leadAsPreferred(admin, "quotas");
        assertEquals(7, bringAll(NODES, "alice"));
        assertEquals(5, bringAll(NODES, "bob"));
        for (int id = 1; id <= NODES; id++) {
            BrokerProcess node = cluster.node(id);
            Eventually.assertEquals(5.0, () -> node.attribute(Guarded.TOTALS, "DefaultQuotaPerHour"));
            Eventually.assertEquals(1L, () -> node.attribute(Guarded.TOTALS, "OwnQuotas"));
            assertEquals(0, Guarded.total(node, "Faults"));
        }
        PROGRESS.tell("a broker that was down has the quotas that were set meanwhile");
    }

    /**
     * Runs an action, waits until each producer has got a message through since, and asserts that
     * none was throttled or charged.
     *
     * @param restarted broker that the action restarts, so that its counts begin at 0; 0 for none
     * @return producer IDs that a broker did not know, but a partition did
     */
    private static long step(String name, int restarted, Action action) throws Exception {
        long acknowledged = active.acknowledged();
        long sentAgain = sentAgain();
        UserCounts[] before = new UserCounts[NODES + 1];
        for (int id = 1; id <= NODES; id++) {
            if (id == restarted) {
                BASE[id] = UserCounts.NONE;
            }
            before[id] = id == restarted ? UserCounts.NONE : counts(id);
        }
        long start = System.nanoTime();
        action.run();
        awaitRound();
        double seconds = (System.nanoTime() - start) / 1e9;
        long uncharged = 0;
        long charged = 0;
        long throttled = 0;
        for (int id = 1; id <= NODES; id++) {
            UserCounts now = counts(id);
            uncharged += now.reRecorded() - before[id].reRecorded();
            charged += now.admitted() - BASE[id].admitted();
            throttled += now.throttled();
        }
        PROGRESS.tell(
                "%s: %.0f s, %,d messages acknowledged, %,d sent again, %,d IDs new to a broker passed uncharged,"
                        + " %d charged, %d throttled, %d given up",
                name,
                seconds,
                active.acknowledged() - acknowledged,
                sentAgain() - sentAgain,
                uncharged,
                charged,
                throttled,
                active.failed().size());
        assertEquals(List.of(), active.failed());
        assertEquals(0, active.throttled());
        assertTrue(real.all().stream().noneMatch(Writer::wasThrottled), "a real producer was throttled");
        for (int id = 1; id <= NODES; id++) {
            BASE[id].assertUncharged(counts(id));
            Packing.assertNothingLost(cluster.node(id));
        }
        return uncharged;
    }

    private static long sentAgain() {
        return active.retried().values().stream().mapToLong(Long::longValue).sum() + real.batchesSentAgain();
    }

    private static void awaitRound() throws Exception {
        active.awaitRound();
        real.awaitRound();
    }

    private static boolean throttledOnAll(String user) throws Exception {
        for (int id = 1; id <= NODES; id++) {
            if (UserCounts.read(cluster.node(id), user).throttled() == 0) {
                return false;
            }
        }
        return true;
    }

    private static UserCounts counts(int id) throws Exception {
        return UserCounts.read(cluster.node(id), "app");
    }

    /** Sends one new producer ID of a user to the partition that the broker leads. */
    private static Errors bring(int id, String user) throws Exception {
        try (RawProducer raw = new RawProducer(cluster.node(id), user, 30_000)) {
            return raw.send("quotas", id - 1, 1, nextPid++, (short) 0, 0, (short) -1)
                    .error();
        }
    }

    /** How many new producer IDs of a user pass until one is refused. */
    private static int bringAll(int id, String user) throws Exception {
        for (int admitted = 0; admitted < 100; admitted++) {
            if (bring(id, user) != Errors.NONE) {
                return admitted;
            }
        }
        throw new AssertionError("none of 100 new producers of " + user + " was refused");
    }
}
