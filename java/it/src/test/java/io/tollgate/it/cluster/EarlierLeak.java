package io.tollgate.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;

/**
 * The state that a {@link LeakingApp} has left in the days before a test. It comes from the same
 * user and address, but over few connections, because the TLS handshakes would take minutes.
 */
final class EarlierLeak {
    static final String TOPIC = LeakingApp.USER + "-earlier";

    private static final int PARTITIONS = 10;
    private static final int PRODUCERS = 1_000;
    private static final int RETRIES = 20;
    /** Above the IDs that the brokers give to real producers. */
    private static final int FIRST = 1_000_000;

    private final BrokerCluster cluster;
    private final Admin admin;
    private final NewIds ids;
    private int retried;

    EarlierLeak(BrokerCluster cluster, Admin admin) {
        this.cluster = cluster;
        this.admin = admin;
        this.ids = new NewIds(cluster, admin, LeakingApp.USER, LeakingApp::transactionalId);
    }

    /** Producer n writes offset n of each partition. */
    void addEntries() throws Exception {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            replicas.put(partition, cluster.replicas(1));
        }
        Topics.create(admin, TOPIC, replicas, cluster.size() - 1);
        try (BatchSender sender = new BatchSender(connect(1))) {
            assertEquals(0, sender.flood(TOPIC, PARTITIONS, FIRST, PRODUCERS), "refused");
        }
    }

    /** Sends some batches again, as if their responses had been lost. Each call takes others. */
    void assertRetriesAreRecognised() throws Exception {
        Topics.awaitLeaders(admin, TOPIC, PARTITIONS);
        int leader = cluster.partitions(admin, TOPIC).get(0).leader().id();
        try (BatchSender sender = new BatchSender(connect(leader))) {
            for (int i = 0; i < RETRIES; i++) {
                int producer = retried++;
                assertEquals(new BatchSender.Stored(Errors.NONE, producer), sender.send(TOPIC, FIRST + producer, 0));
            }
        }
    }

    /** @return how many each coordinator took before it refused one */
    List<Integer> addTransactionalIds() throws Exception {
        return ids.addUntilRefused();
    }

    private RawProducer connect(int id) throws IOException {
        return new RawProducer(cluster.node(id), LeakingApp.USER, Writer.LONG_PATIENCE_MS);
    }
}
