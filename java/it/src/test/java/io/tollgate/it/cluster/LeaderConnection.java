package io.tollgate.it.cluster;

import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;

/**
 * One thread's connection to the leader of a partition. The thread closes it after a failure, and
 * opens it again to the leader of that time.
 */
final class LeaderConnection implements AutoCloseable {
    private static final int ANSWER_TIMEOUT_MS = 30_000;

    private final Flood.Route route;
    private RawProducer open;

    LeaderConnection(BrokerCluster cluster, Admin admin, String user, String topic, int partition) {
        route = route(cluster, admin, user, topic, partition);
    }

    static Flood.Route route(BrokerCluster cluster, Admin admin, String user, String topic, int partition) {
        return () -> {
            try {
                Node leader = cluster.partitions(admin, topic).get(partition).leader();
                if (leader == null) {
                    throw new IOException("no leader");
                }
                return new RawProducer(cluster.node(leader.id()), user, ANSWER_TIMEOUT_MS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException(e);
            }
        };
    }

    RawProducer open() throws IOException, InterruptedException {
        if (open == null) {
            open = route.open();
        }
        return open;
    }

    @Override
    public void close() {
        if (open != null) {
            open.close();
            open = null;
        }
    }
}
