package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/**
 * Which entries a follower takes for idle. While too few replicas are in sync, clients wait to send
 * their batches again, so none is. The history that a new replica copies is idle from the start.
 */
@Ci
class FollowerIdleTime {
    private static final String TOPIC = "waiting";
    private static final int IDLE_MS = 1_000;

    @Test
    void a_follower_forgets_only_idle_producers() throws Exception {
        try (BrokerCluster cluster = BrokerCluster.start(
                        3,
                        id -> Guarded.broker("idle-" + id)
                                .kafka(BrokerCluster.VERSION)
                                .property("producer.id.quota.heap.share", id == 1 ? "0.25" : "0.0001")
                                .property("producer.id.quota.min.idle.ms", Integer.toString(IDLE_MS)));
                Admin admin = cluster.admin()) {
            BrokerProcess follower = cluster.node(2);
            Topics.create(admin, TOPIC, Map.of(0, cluster.replicas(1)), 3);
            cluster.node(3).stop();
            BrokerCluster.await(
                    "two replicas in sync",
                    () -> cluster.partitions(admin, TOPIC).get(0).isr().size() == 2);

            // With acks=1 the leader still takes these.
            try (BatchSender client = new BatchSender(cluster.node(1), "", "127.0.0.2")) {
                for (long id = 0; packedBudgets(follower) < 1.2; id += 1_000) {
                    assertTrue(id < 100_000, "the follower stays at " + packedBudgets(follower) + " budgets");
                    assertEquals(0, client.flood(TOPIC, 1, id, 1_000));
                    Eventually.assertEquals(
                            id + 1_000, () -> follower.producerIdCount() + Guarded.total(follower, "Forgotten"));
                    assertEquals(0, Guarded.total(follower, "Forgotten"));
                }
            }
            Thread.sleep(4 * IDLE_MS);
            assertEquals(0, Guarded.total(follower, "Forgotten"));

            AlterConfigOp two =
                    new AlterConfigOp(new ConfigEntry("min.insync.replicas", "2"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, TOPIC), List.of(two)))
                    .all()
                    .get();
            Eventually.assertAbove(0, () -> Guarded.total(follower, "Forgotten"));

            copyHistory(cluster, admin);
            assertEquals(0, Guarded.total(follower, "ForgottenEarly"));
            assertEquals(0, Guarded.total(follower, "PartsOff"));
        }
    }

    /** Broker 2 gets a replica with about five budgets of producers that wrote an hour ago. */
    private static void copyHistory(BrokerCluster cluster, Admin admin) throws Exception {
        Topics.create(admin, "moved", Map.of(0, List.of(1)), 1);
        try (BatchSender client = new BatchSender(cluster.node(1), "", "127.0.0.2")) {
            client.setClockAhead(-3_600_000);
            assertEquals(0, client.flood("moved", 1, 1_000_000, 50_000));
        }
        cluster.reassign(admin, "moved", replicas -> List.of(1, 2));
        Eventually.assertAtMost(2.5, () -> packedBudgets(cluster.node(2)));
    }

    private static double packedBudgets(BrokerProcess broker) throws Exception {
        return (double) Guarded.total(broker, "PackedBytes") / Guarded.total(broker, "HeapBudgetBytes");
    }
}
