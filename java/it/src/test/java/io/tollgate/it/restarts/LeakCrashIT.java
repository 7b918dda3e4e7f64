package io.tollgate.it.restarts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Broker 2 has most of a leak on disk, and is killed. Its store is then gone, and Kafka's replay
 * brings back over three budgets. The broker also follows a small topic to which a mirror writes
 * old records. In CI, the lives crash Kafka's real logs in such a leak.
 */
@Release
class LeakCrashIT {
    private static final String LEAK = "clicks";
    private static final String MIRROR = "orders";
    private static final int PARTITIONS = 10;
    private static final int MIRRORED = 200;
    private static final int NEW_PRODUCERS = 200;

    private final Random random = new Random(1);
    /** The leak's producer IDs, by the offsets of their batches. */
    private final List<Long> leaked = new ArrayList<>();

    private long leakedId;

    @ParameterizedTest(name = "{0}")
    @MethodSource("io.tollgate.it.agent.KafkaVersion#ends")
    void after_a_crash_nobody_is_refused_and_each_retry_is_recognised(KafkaVersion version) throws Exception {
        Map<Integer, BrokerBuilder> builders = new HashMap<>();
        try (BrokerCluster cluster =
                        BrokerCluster.start(2, id -> builders.computeIfAbsent(id, it -> node(version, id)));
                Admin admin = cluster.admin()) {
            BrokerProcess broker = cluster.node(2);
            Map<Integer, List<Integer>> onlyOnBroker2 =
                    IntStream.range(0, PARTITIONS).boxed().collect(Collectors.toMap(it -> it, it -> List.of(2)));
            Topics.create(admin, LEAK, onlyOnBroker2, 1);
            Topics.create(admin, MIRROR, Map.of(0, List.of(1, 2)), 1);
            leakOverThreeBudgets(broker);
            mirror(cluster.node(1), 0, MIRRORED);

            broker.kill();
            // So that broker 2 has to catch up.
            mirror(cluster.node(1), MIRRORED, MIRRORED + 1);
            broker.start();
            Topics.awaitLeaders(admin, LEAK, PARTITIONS);
            awaitOneBudget(broker);
            leak(broker, NEW_PRODUCERS);
            assertLeakIsKnown(broker);
            cluster.awaitInSync(admin, MIRROR);
            cluster.reassign(admin, MIRROR, replicas -> List.of(2));
            Topics.awaitLeaders(admin, MIRROR, 1);
            mirror(broker, 0, MIRRORED);
            for (String counter : List.of("Forgotten", "HeapRefusals", "Faults")) {
                assertEquals(0, Guarded.total(broker, counter), counter);
            }

            broker.kill();
            builders.get(2).agent(null).heapMb(512);
            broker.start();
            Topics.awaitLeaders(admin, LEAK, PARTITIONS);
            leak(broker, 1);
        }
    }

    private static BrokerBuilder node(KafkaVersion version, int id) {
        return version.guarded("leak-crash-" + id)
                .heapMb(128)
                .property("producer.id.quota.heap.share", "0.001")
                .property("transaction.state.log.replication.factor", "1");
    }

    private void leakOverThreeBudgets(BrokerProcess broker) throws Exception {
        while (Guarded.total(broker, "StoreBytes") <= 3 * Guarded.total(broker, "HeapBudgetBytes")) {
            assertTrue(leaked.size() < 20_000, "the leak does not move to disk");
            leak(broker, 650);
            awaitOneBudget(broker);
        }
    }

    private void assertLeakIsKnown(BrokerProcess broker) throws Exception {
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.2")) {
            for (int offset = 0; offset < leaked.size(); offset++) {
                assertEquals(new Stored(Errors.NONE, offset), client.send(LEAK, PARTITIONS, leaked.get(offset), 0));
            }
        }
    }

    private static void awaitOneBudget(BrokerProcess broker) throws Exception {
        Eventually.assertAtMost(Guarded.total(broker, "HeapBudgetBytes"), () -> Guarded.total(broker, "PackedBytes"));
    }

    /** IDs that lie far apart pack badly, so fewer of them fill the budget. */
    private void leak(BrokerProcess broker, int producers) throws Exception {
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.2")) {
            for (int i = 0; i < producers; i++) {
                leakedId += random.nextLong(1, 1L << 44);
                leaked.add(leakedId);
                assertEquals(
                        Errors.NONE, client.send(LEAK, PARTITIONS, leakedId, 0).error());
            }
        }
    }

    /** Each producer's batch must be at the offset that equals its ID, also when it is a retry. */
    private static void mirror(BrokerProcess leader, int firstId, int endId) throws Exception {
        try (BatchSender client = new BatchSender(leader, "", "127.0.0.3")) {
            client.setClockAhead(-3_600_000);
            for (int id = firstId; id < endId; id++) {
                assertEquals(new Stored(Errors.NONE, id), client.send(MIRROR, id, 0));
            }
        }
    }
}
