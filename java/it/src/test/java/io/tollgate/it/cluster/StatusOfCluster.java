package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/**
 * Prints and checks the command status before, during and after a refusal for a blocked store.
 * Broker 1 leads the flooded topic, broker 2 follows, and broker 3 has no replica.
 */
@Release
class StatusOfCluster {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 20;
    private static final long FIRST_ID = 1_000_000;
    private static final int MOST_IDS = 20_000;
    /** A refusal shows for this long, which must be enough to run the command twice. */
    private static final int WINDOW_MS = 40_000;

    private final Progress progress = new Progress();
    private List<BrokerProcess> brokers;

    @Test
    void status_follows_a_refusal() throws Exception {
        try (BrokerCluster cluster = BrokerCluster.start(
                        3,
                        id -> Guarded.broker("status-" + id)
                                .kafka(BrokerCluster.VERSION)
                                .heapMb(512)
                                .jvmArgument(Guarded.heapWindow(WINDOW_MS))
                                .property("producer.id.quota.heap.share", "0.0002")
                                .property("producer.id.expiration.check.interval.ms", "1000"));
                Admin admin = cluster.admin()) {
            brokers = List.of(cluster.node(1), cluster.node(2), cluster.node(3));
            Map<Integer, List<Integer>> replicas = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                replicas.put(partition, List.of(1, 2));
            }
            Topics.create(admin, TOPIC, replicas, 1);
            show("before the leak", 0, "watches");
            leak(cluster.node(1));

            Store.unblock(cluster.node(1));
            Eventually.assertAtMost(50, () -> Guarded.total(cluster.node(1), "HeapLimitPercent"));
            show("after the disk has space again", 1, "refused new producers lately");

            // This setting stands in for a day of waiting.
            set(admin, "producer.id.expiration.ms", "1000");
            awaitZero("PackedEntries");
            awaitZero("HeapStep");
            show("after the leak's entries have expired", 0, "watches");
            cluster.node(3).kill();
            show("with a broker down", 3, "unreachable");
        }
    }

    private void leak(BrokerProcess leader) throws Exception {
        try (RawProducer raw = new RawProducer(leader, "", 60_000)) {
            raw.setClientId("checkout");
            long id = FIRST_ID;
            while (Guarded.total(leader, "StoredEntries") == 0) {
                assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, id++).error());
                assertTrue(id < FIRST_ID + MOST_IDS, "nothing moves to disk");
            }
            show("before the refusal", 1, "client.id \"checkout\"");
            Store.block(leader);
            while (raw.send(TOPIC, PARTITIONS, id++).error() == Errors.NONE) {
                assertTrue(id < FIRST_ID + MOST_IDS, "nobody is refused");
            }
            Eventually.assertEquals(2L, () -> Guarded.total(leader, "HeapStep"));
            show("during the refusal", 2, "refuses new producers");
        }
    }

    private void show(String when, int exitStatus, String part) throws Exception {
        Status status = Status.of(brokers);
        progress.tell("--- " + when + ": exit status " + status.exitStatus());
        status.output().lines().forEach(line -> progress.tell("%s", line));
        assertEquals(exitStatus, status.exitStatus(), status.output());
        assertTrue(status.output().contains(part), status.output());
    }

    private void awaitZero(String attribute) throws Exception {
        for (BrokerProcess broker : brokers) {
            Eventually.assertEquals(0L, () -> Guarded.total(broker, attribute));
        }
    }

    private static void set(Admin admin, String setting, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
                .all()
                .get();
    }
}
