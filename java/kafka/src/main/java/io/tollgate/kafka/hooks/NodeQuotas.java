package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.LiveQuotas;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds the {@link LiveQuotas} of each broker and controller in this JVM. Kafka's
 * {@code QuotaManagers} object identifies the node, because a broker's {@code KafkaApis} and its
 * listener for quota changes share one {@code QuotaManagers}.
 */
final class NodeQuotas {
    /**
     * A broker or controller, with its quotas.
     *
     * @param managers the node's {@code QuotaManagers}. The reference is weak, because the agent is
     *     not notified when a controller shuts down
     * @param shownToKafka the entities in ZooKeeper that have a key of Kafka's own
     */
    private record Node(WeakReference<Object> managers, LiveQuotas quotas, Set<Object> shownToKafka) {}

    /**
     * The known nodes. This is a list that is searched by identity, and not a map, because the
     * {@code QuotaManagers} of two nodes can be equal.
     */
    private final List<Node> nodes = new ArrayList<>();

    LiveQuotas of(Object quotaManagers) {
        return nodeOf(quotaManagers).quotas;
    }

    Set<Object> shownToKafka(Object quotaManagers) {
        return nodeOf(quotaManagers).shownToKafka;
    }

    private synchronized Node nodeOf(Object quotaManagers) {
        nodes.removeIf(node -> node.managers.refersTo(null));
        for (Node node : nodes) {
            if (node.managers.refersTo(quotaManagers)) {
                return node;
            }
        }
        Node node = new Node(new WeakReference<>(quotaManagers), new LiveQuotas(), ConcurrentHashMap.newKeySet());
        nodes.add(node);
        return node;
    }
}
