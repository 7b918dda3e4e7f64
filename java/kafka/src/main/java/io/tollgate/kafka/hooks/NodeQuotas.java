package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.LiveQuotas;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;

/**
 * The quotas of each broker and controller, by Kafka's QuotaManagers: a broker's KafkaApis and its
 * listener for quotas share this object.
 */
final class NodeQuotas {
    /** @param managers a weak reference, because nothing tells when a controller closes */
    private record Node(WeakReference<Object> managers, LiveQuotas quotas) {}

    /** Not a map, because two QuotaManagers can be equal. */
    private final List<Node> nodes = new ArrayList<>();

    synchronized LiveQuotas of(Object quotaManagers) {
        nodes.removeIf(node -> node.managers.refersTo(null));
        for (Node node : nodes) {
            if (node.managers.refersTo(quotaManagers)) {
                return node.quotas;
            }
        }
        Node node = new Node(new WeakReference<>(quotaManagers), new LiveQuotas());
        nodes.add(node);
        return node.quotas;
    }
}
