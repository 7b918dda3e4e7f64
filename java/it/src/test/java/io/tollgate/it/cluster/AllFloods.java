package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.cluster.MixedFloods.Kind;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.Test;

/**
 * Sends all that producers can bring, at once, to three brokers with Kafka's default settings and
 * with quotas by client ID. Each broker stops and starts meanwhile. The agent has no setting.
 */
@Release
class AllFloods {
    private static final int NODES = 3;
    private static final int HEAP_MB = 384;
    private static final String APP = "app";
    private static final String STEADY = "steady";
    private static final String COMMITTED = "committed";
    private static final int BYSTANDERS = 6;

    private final Progress progress = new Progress();
    private BrokerCluster cluster;
    private int commits;

    @Test
    void all_brokers_live_and_each_message_of_the_bystanders_is_there_once() throws Exception {
        String[] users = Stream.concat(Stream.of(APP), Stream.of(Kind.values()).map(Kind::name))
                .toArray(String[]::new);
        try (BrokerCluster started = BrokerCluster.start(
                        NODES,
                        id -> Guarded.broker("all-floods-" + id)
                                .kafka(BrokerCluster.VERSION)
                                .kafkaDefaults()
                                .heapMb(HEAP_MB)
                                .users(users));
                Admin admin = started.admin()) {
            cluster = started;
            prepare(admin);
            commitAsNewProducer();
            try (Writers steady = Writers.steady(cluster, APP, STEADY, NODES, 0, BYSTANDERS)) {
                try (MixedFloods floods = new MixedFloods(cluster)) {
                    awaitEachBound(floods);
                    for (int id = 1; id <= NODES; id++) {
                        restart(admin, id, steady);
                    }
                    progress.tell("the floods end: %s", floods);
                }
                steady.finish();
                int[] sent = steady.messages();
                Log.assertExactlyOnceInOrder(Log.read(cluster.node(1), STEADY, NODES), sent);
                Log.assertExactlyOnceInOrder(Log.read(cluster.node(1), COMMITTED, 1), new int[] {commits});
                progress.tell(
                        "%,d messages and %d transactions are there once",
                        IntStream.of(sent).sum(), commits);
            }
            for (int id = 1; id <= NODES; id++) {
                assertLives(id, "in the end");
            }
        }
    }

    private void prepare(Admin admin) throws Exception {
        cluster.createTopic(STEADY, 1);
        Topics.create(admin, COMMITTED, Map.of(0, cluster.replicas(1)), NODES - 1);
        for (int id = 1; id <= NODES; id++) {
            Map<Integer, List<Integer>> replicas = new HashMap<>();
            for (int partition = 0; partition < MixedFloods.PARTITIONS; partition++) {
                replicas.put(partition, cluster.replicas(id));
            }
            Topics.create(admin, MixedFloods.topicOf(id), replicas, NODES - 1);
        }
        QuotaAdmin quotas = new QuotaAdmin(cluster.node(1));
        Map<String, String> anyClient = Collections.singletonMap(ClientQuotaEntity.CLIENT_ID, null);
        quotas.alter(anyClient, "producer_byte_rate", 1e8);
        quotas.alter(anyClient, "request_percentage", 1e4);
    }

    /** A bystander that needs a new transactional ID, a new client ID and a new entry. */
    private void commitAsNewProducer() throws Exception {
        Properties settings = Producers.settings(cluster.node(1), APP, Map.of("max.block.ms", "120000"));
        settings.putAll(cluster.clientSettings(APP));
        settings.put("transactional.id", "bystander-" + commits);
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(COMMITTED, "0:" + commits));
            producer.commitTransaction();
        }
        commits++;
    }

    private void awaitEachBound(MixedFloods floods) throws Exception {
        for (Kind kind : List.of(Kind.TRANSACTIONAL_IDS, Kind.WIDE_TRANSACTIONS, Kind.VERIFICATIONS)) {
            BrokerCluster.await(kind + " to be refused", () -> floods.refused(kind) > 20);
        }
        for (int id = 1; id <= NODES; id++) {
            for (String counter : List.of("PackedEntries", "ExpiredClientSensors", "HeapRefusals")) {
                BrokerProcess broker = cluster.node(id);
                BrokerCluster.await(counter + " of broker " + id, () -> Guarded.total(broker, counter) > 0);
            }
            assertLives(id, "at its bounds");
        }
        assertTrue(Stream.of(Kind.values()).allMatch(kind -> floods.passed(kind) > 100), floods::toString);
        progress.tell("the floods have reached the bounds: %s", floods);
    }

    private void restart(Admin admin, int id, Writers steady) throws Exception {
        cluster.node(id).stop();
        steady.awaitRound();
        // The others coordinate its transactional IDs now.
        commitAsNewProducer();
        for (int other :
                IntStream.rangeClosed(1, NODES).filter(one -> one != id).toArray()) {
            assertLives(other, "without broker " + id);
        }
        cluster.node(id).start();
        for (String topic : List.of(STEADY, COMMITTED, "__transaction_state", MixedFloods.topicOf(id))) {
            cluster.awaitInSync(admin, topic);
            cluster.leadAsPreferred(admin, topic);
        }
        for (int leader = 1; leader <= NODES; leader++) {
            cluster.awaitInSync(admin, MixedFloods.topicOf(leader));
        }
        steady.awaitRound();
        commitAsNewProducer();
    }

    private void assertLives(int id, String when) throws Exception {
        BrokerProcess broker = cluster.node(id);
        assertEquals(Outcome.RUNNING, broker.outcome(), broker::output);
        assertFalse(broker.output().contains("OutOfMemoryError"), broker::output);
        for (String counter : List.of("Forgotten", "Faults", "PartsOff")) {
            assertEquals(0, Guarded.total(broker, counter), counter);
        }
        long budget = Guarded.total(broker, "HeapBudgetBytes");
        long used = Guarded.total(broker, "HeapUsedBytes");
        long sensors = Guarded.total(broker, "ClientSensorBytes");
        assertTrue(used <= 2.5 * budget, used + " bytes of producer state " + when);
        assertTrue(used + sensors <= 2.75 * budget, sensors + " bytes of sensors beside " + used + " " + when);
        try (Jmx jmx = broker.openJmx()) {
            progress.tell(
                    "broker %d %s: %.0f of %d MB live; producer state %d MB, sensors %d MB",
                    id, when, jmx.live().mb(), HEAP_MB, used >> 20, sensors >> 20);
        }
    }
}
