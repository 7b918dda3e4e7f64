package io.tollgate.it.cluster;

import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Tls;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster as people run it: a controller, and three brokers in two racks with SASL over TLS and
 * ACLs. The agent has its default budget. One user leaks producers and transactional IDs until the
 * brokers refuse it, and another commits transactions. The brokers go through a rolling restart
 * without a quota, and through another with one. CI has only one rolling restart, and sets the
 * quota before the last broker restarts.
 */
@Ci
class ProductionCluster {
    private static final List<Integer> BROKERS = List.of(1, 2, 3);
    private static final int CONTROLLER = 4;
    /** Broker 1 is alone in its rack, so it takes over all transactional IDs of the other two. */
    private static final List<Integer> RESTART_ORDER = List.of(2, 3, 1);
    /** Both racks come first, as with Kafka's placer. But that one may give a broker no leader. */
    private static final Map<Integer, List<Integer>> TRANSACTION_REPLICAS = Map.of(
            0, List.of(1, 2, 3),
            1, List.of(2, 1, 3),
            2, List.of(3, 1, 2),
            3, List.of(1, 3, 2),
            4, List.of(2, 1, 3),
            5, List.of(3, 1, 2));

    private static final int HEAP_MB = 128;
    /** README's bound for producer state. Here the connections have to fit into it, too. */
    private static final double MOST_GROWTH_MB = HEAP_MB * 5.0 / 8;
    /** For each user. The bystander needs less. */
    private static final int QUOTA = 15;
    /** To one broker, of all clients and brokers here. Any further ones are closed, but held. */
    private static final int MOST_OPEN_CONNECTIONS = 30;

    /** Also the beginning of its topic and transactional IDs. */
    private static final String BYSTANDER = "writer";

    private static final String TOPIC = BYSTANDER + "-orders";

    private final Progress progress = new Progress();
    private final Map<Integer, Double> idleMb = new HashMap<>();
    private double mostGrowthMb;
    private boolean hasQuota;
    private BrokerCluster cluster;
    private Admin admin;
    private Writers bystander;
    private NewIds bystanderIds;
    private EarlierLeak earlier;
    private LeakingApp idempotent;
    private LeakingApp transactional;

    @Test
    void a_leak_harms_nobody_in_a_rolling_restart_with_or_without_a_quota(@TempDir Path keys) throws Exception {
        startCluster(Tls.create(keys));
        startBystander();

        leakUntilTheHeapRefuses();
        for (int id : RESTART_ORDER.subList(0, Size.of(2, 3))) {
            restart(id);
        }
        assertTrue(mostGrowthMb > HEAP_MB / 4.0, "the leak took only " + mostGrowthMb + " MB");

        leakUntilTheQuotaRefuses();
        for (int id : RESTART_ORDER.subList(Size.of(2, 0), 3)) {
            restart(id);
        }

        assertBrokersAreWell("in the end", BROKERS);
        assertMessages();
    }

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable part : new AutoCloseable[] {idempotent, transactional, bystander, admin, cluster}) {
            if (part != null) {
                part.close();
            }
        }
    }

    private static BrokerBuilder node(int id, Tls tls) {
        BrokerBuilder node = Guarded.broker("production-" + id)
                .kafka(BrokerCluster.VERSION)
                .property("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                // Only the controller's listener has anonymous clients.
                .property("super.users", "User:admin;User:ANONYMOUS")
                // However slow the machine is, no leader moves back within a rolling restart.
                .property("auto.leader.rebalance.enable", "false")
                // A startup and a shutdown each take several heartbeats.
                .property("broker.heartbeat.interval.ms", "500")
                .property("initial.broker.registration.timeout.ms", "300000");
        if (id == CONTROLLER) {
            return node.roles("controller");
        }
        return node.roles("broker")
                .heapMb(HEAP_MB)
                .users(LeakingApp.USER, BYSTANDER)
                .tls(tls)
                .property("broker.rack", id == 1 ? "a" : "b")
                .property("transaction.state.log.num.partitions", Integer.toString(TRANSACTION_REPLICAS.size()))
                // So that muted connections pile up on a slow machine, too.
                .property(Guarded.MAX_THROTTLE, "600000");
    }

    private void startCluster(Tls tls) throws Exception {
        cluster = BrokerCluster.start(CONTROLLER, id -> node(id, tls));
        admin = cluster.admin();
        BrokerCluster.await(
                "all brokers", () -> admin.describeCluster().nodes().get().size() == BROKERS.size());
        List<AclBinding> acls = new ArrayList<>();
        for (String user : List.of(LeakingApp.USER, BYSTANDER)) {
            AccessControlEntry write =
                    new AccessControlEntry("User:" + user, "*", AclOperation.WRITE, AclPermissionType.ALLOW);
            for (ResourceType type : List.of(ResourceType.TOPIC, ResourceType.TRANSACTIONAL_ID)) {
                acls.add(new AclBinding(new ResourcePattern(type, user, PatternType.PREFIXED), write));
            }
        }
        admin.createAcls(acls).all().get();
        NewTopic transactions = new NewTopic(TRANSACTION_STATE_TOPIC_NAME, TRANSACTION_REPLICAS)
                .configs(Map.of("cleanup.policy", "compact", "min.insync.replicas", "2"));
        Topics.create(admin, transactions, TRANSACTION_REPLICAS.size());
        // A broker that serves this topic has the ACLs, too.
        cluster.createTopic(TOPIC, 1);
        try (RawProducer leak = new RawProducer(cluster.node(1), LeakingApp.USER, Writer.LONG_PATIENCE_MS)) {
            assertEquals(
                    Errors.TOPIC_AUTHORIZATION_FAILED, leak.send(TOPIC, 1, -1).error());
        }
        progress.tell("three brokers of Kafka %s serve in two racks, with TLS and ACLs", BrokerCluster.VERSION);
    }

    private void startBystander() throws Exception {
        bystanderIds = new NewIds(cluster, admin, BYSTANDER, number -> BYSTANDER + "-new-" + number);
        bystander = Writers.steady(cluster, BYSTANDER, TOPIC, BROKERS.size(), 0, 1);
        bystander.keepBusy(bystander.add(BYSTANDER, 1, Writer.Kind.TRANSACTIONAL));
        bystander.keepBusy(bystander.add(BYSTANDER, 2, Writer.Kind.LEAVES_OPEN));
        bystander.awaitRound();
        awaitCoordinators();
        for (int id : BROKERS) {
            idleMb.put(id, read(id, Jmx::live).mb());
        }
        progress.tell("the bystander commits transactions");
    }

    private void leakUntilTheHeapRefuses() throws Exception {
        idempotent = LeakingApp.idempotent(cluster);
        transactional = LeakingApp.transactional(cluster);
        idempotent.awaitPassed(Size.of(1, 10));
        transactional.awaitPassed(Size.of(1, 10));
        earlier = new EarlierLeak(cluster, admin);
        earlier.addEntries();
        progress.tell("the coordinators refuse the leak after %s transactional IDs", earlier.addTransactionalIds());
        awaitRefusals(transactional, "HeapRefusals", BROKERS, Size.of(1, 3));
        for (int id : BROKERS) {
            assertTrue(total(id, "HeapRefusals") > 0, "broker " + id);
            assertEquals(0, total(id, "Throttled"));
            Eventually.assertAbove(0, () -> total(id, "PackedEntries"));
        }
        long unpacked = total(1, "Unpacked");
        earlier.assertRetriesAreRecognised();
        Eventually.assertAbove(unpacked, () -> total(1, "Unpacked"));
        assertBystanderPasses();
        assertBrokersAreWell("without a quota", BROKERS);
    }

    private void leakUntilTheQuotaRefuses() throws Exception {
        for (String topic : topics()) {
            cluster.leadAsPreferred(admin, topic);
        }
        new QuotaAdmin(cluster.node(1)).set(QuotaAdmin.DEFAULT_USER, QUOTA);
        hasQuota = true;
        // Each producer comes to broker 1 first, and closes its connection when it is refused.
        awaitRefusals(idempotent, "Throttled", List.of(1), total(1, "MaxHeldConnections"));
        assertTrue(total(1, "ShortenedThrottles") > 0, "the held connections have not reached their bound");
        assertBystanderPasses();
        assertBrokersAreWell("with a quota", BROKERS);
    }

    private void awaitRefusals(LeakingApp app, String counter, List<Integer> brokers, long more) throws Exception {
        long before = sum(brokers, counter);
        // One wait for each, so that the time limit is for a standstill and not for a slow machine.
        for (int refusals = 1; refusals <= more; refusals++) {
            long wanted = before + refusals;
            app.hurryUntil("count as " + counter, () -> sum(brokers, counter) >= wanted);
        }
    }

    private void restart(int id) throws Exception {
        List<Integer> others = BROKERS.stream().filter(other -> other != id).toList();
        BrokerProcess broker = cluster.node(id);
        assertNoHarmCounted(id);
        broker.stop();
        assertEquals(128 + 15, broker.exitCode(), "SIGTERM was enough");
        // The other two must answer the retries: see RetryAfterRestart.
        bystander.awaitRound();
        awaitCoordinators();
        earlier.assertRetriesAreRecognised();
        if (hasQuota) {
            awaitRefusals(idempotent, "Throttled", others, 1);
        } else {
            // The leak takes any room that the failover has left.
            earlier.addTransactionalIds();
        }
        assertBystanderPasses();
        assertBrokersAreWell("without broker " + id, others);
        broker.start();
        for (String topic : topics()) {
            cluster.awaitInSync(admin, topic);
        }
        progress.tell("broker %d is back", id);
    }

    private List<String> topics() {
        return List.of(TRANSACTION_STATE_TOPIC_NAME, TOPIC, EarlierLeak.TOPIC, idempotent.topic, transactional.topic);
    }

    /** A coordinator lists nothing while it loads, and the admin client retries. */
    private void awaitCoordinators() throws Exception {
        countTransactions(TransactionState.ONGOING);
    }

    private int countTransactions(TransactionState state) throws Exception {
        ListTransactionsOptions options = new ListTransactionsOptions().filterStates(List.of(state));
        // An admin client fails at this call if a broker has come back since it last read metadata.
        try (Admin fresh = cluster.admin()) {
            return fresh.listTransactions(options).all().get().size();
        }
    }

    /** Its running producers go on, and it starts one with a new transactional ID. */
    private void assertBystanderPasses() throws Exception {
        bystanderIds.assertEachCoordinatorTakesOne();
        int partition = bystander.all().size() % BROKERS.size();
        try (Writer started = bystander.add(BYSTANDER, partition, Writer.Kind.TRANSACTIONAL)) {
            // One of them may be aborted.
            started.burst();
            started.burst();
        }
        bystander.awaitProgress();
        assertBystanderWasNeverThrottled();
    }

    private void assertBystanderWasNeverThrottled() {
        for (Writer writer : bystander.all()) {
            assertFalse(writer.wasThrottled(), writer.clientId() + " was throttled");
        }
    }

    private void assertBrokersAreWell(String when, List<Integer> running) throws Exception {
        for (int id : running) {
            double liveMb = read(id, Jmx::live).mb();
            double growthMb = liveMb - idleMb.get(id);
            mostGrowthMb = Math.max(mostGrowthMb, growthMb);
            long connections = read(id, ProductionCluster::connections);
            progress.tell(
                    "broker %d %s: %.0f of %d MB live, %.0f more than idle; producer state %d MB; %d connections",
                    id, when, liveMb, HEAP_MB, growthMb, total(id, "HeapUsedBytes") >> 20, connections);
            assertTrue(growthMb <= MOST_GROWTH_MB, "broker " + id + " has grown by " + growthMb + " MB " + when);
            assertTrue(total(id, "HeldConnections") <= total(id, "MaxHeldConnections"));
            Eventually.assertAtMost(
                    MOST_OPEN_CONNECTIONS,
                    () -> read(id, ProductionCluster::connections) - total(id, "HeldConnections"));
            assertNoHarmCounted(id);
        }
    }

    /** As Kafka counts them, so also those whose close it has not seen. */
    private static long connections(Jmx jmx) throws IOException, JMException {
        String bean = "kafka.server:type=socket-server-metrics,listener=CLIENT,networkProcessor=";
        long sum = 0;
        for (String processor : jmx.keys(bean + "*", "networkProcessor")) {
            sum += ((Number) jmx.attribute(bean + processor, "connection-count")).longValue();
        }
        return sum;
    }

    private void assertNoHarmCounted(int id) throws Exception {
        for (String counter : List.of("Forgotten", "Faults", "PartsOff")) {
            assertEquals(0, total(id, counter), counter + " of broker " + id);
        }
        String bean = Guarded.TOTALS + ",user=" + BYSTANDER;
        long throttled = read(id, jmx -> jmx.has(bean) ? (Long) jmx.attribute(bean, "Throttled") : 0L);
        assertEquals(0, throttled, "the bystander's throttled requests on broker " + id);
    }

    private void assertMessages() throws Exception {
        idempotent.finish();
        transactional.finish();
        bystander.finish();
        assertBystanderWasNeverThrottled();
        // A commit returns before its markers are written.
        Eventually.assertEquals(0, () -> countTransactions(TransactionState.PREPARE_COMMIT));
        Eventually.assertEquals(0, () -> countTransactions(TransactionState.PREPARE_ABORT));

        idempotent.assertNothingLostOrDuplicated();
        transactional.assertNothingLostOrDuplicated();
        List<String> log = Log.read(cluster.node(1), TOPIC, BROKERS.size());
        assertFalse(log.stream().anyMatch(value -> value.startsWith(Writer.ABORTED)), "aborted messages are visible");
        Log.assertExactlyOnceInOrder(log, bystander.messages());
        progress.tell("%s; %s", idempotent, transactional);
        progress.tell(
                "%,d messages of the bystander's %d producers are there once and in order",
                log.size(), bystander.all().size());
    }

    private long sum(List<Integer> brokers, String attribute) throws Exception {
        long sum = 0;
        for (int id : brokers) {
            sum += total(id, attribute);
        }
        return sum;
    }

    private long total(int id, String attribute) throws Exception {
        return read(id, jmx -> (Number) jmx.attribute(Guarded.TOTALS, attribute))
                .longValue();
    }

    private interface Reading<T> {
        T of(Jmx jmx) throws IOException, JMException;
    }

    /** On a busy machine, a full collection can outlast the timeout of JMX. */
    private <T> T read(int id, Reading<T> reading) throws Exception {
        BrokerProcess broker = cluster.node(id);
        List<T> results = new ArrayList<>();
        BrokerCluster.await("a JMX response of broker " + id, () -> {
            assertEquals(Outcome.RUNNING, broker.outcome(), broker::output);
            try (Jmx jmx = broker.openJmx()) {
                return results.add(reading.of(jmx));
            } catch (IOException timedOut) {
                return false;
            }
        });
        return results.get(0);
    }
}
