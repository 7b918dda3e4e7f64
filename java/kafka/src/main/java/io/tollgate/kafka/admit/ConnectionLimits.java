package io.tollgate.kafka.admit;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.KafkaLimits.Connections;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;

/**
 * The maximum numbers of connections that the agent may hold, by muting them after a refusal or by
 * delaying their requests. Held connections may take a sixteenth of the heap. They may also take a
 * quarter of the free file descriptors and of each of Kafka's connection limits, because other
 * clients need the rest.
 *
 * <p>As in Kafka, an override of a limit applies only to its listener or address. A change of a
 * dynamic config applies within ten seconds.
 *
 * @param total the maximum number of held connections on the whole broker
 * @param kafka Kafka's own connection limits, such as {@code max.connections}
 * @param byAddress the limits of {@code max.connections.per.ip.overrides}, with each host name
 *     resolved to its IP address
 */
record ConnectionLimits(long total, Connections kafka, Map<InetAddress, Long> byAddress) {
    /**
     * Limits that allow no held connection. The first call of {@link #renewed} starts from them.
     */
    static final ConnectionLimits NONE = new ConnectionLimits(0, Connections.read(Map.of()), Map.of());

    /** The heap bytes that one connection takes with its TLS buffers, according to KIP-1015. */
    private static final int CONNECTION_BYTES = 100 << 10;

    private static final int HEAP_DIVISOR = 16;
    private static final int LIMIT_DIVISOR = 4;

    /**
     * Returns new limits, calculated from the broker's current resources and configuration. Like
     * Kafka, this method resolves host names only when the per-address overrides have changed.
     *
     * @param descriptors the number of file descriptors that would be free if no connection were
     *     held
     * @param properties the broker's configuration, including its dynamic configs
     */
    ConnectionLimits renewed(long heapBytes, long descriptors, Map<String, ?> properties) {
        Connections next = Connections.read(properties);
        return new ConnectionLimits(
                Math.min(
                        heapBytes / HEAP_DIVISOR / CONNECTION_BYTES,
                        Math.min(descriptors, next.total()) / LIMIT_DIVISOR),
                next,
                next.byHost().equals(kafka.byHost()) ? byAddress : resolve(next.byHost()));
    }

    private Map<InetAddress, Long> resolve(Map<String, Long> byHost) {
        Map<InetAddress, Long> next = new HashMap<>();
        try {
            for (Map.Entry<String, Long> override : byHost.entrySet()) {
                next.put(InetAddress.getByName(override.getKey()), override.getValue());
            }
            return next;
        } catch (UnknownHostException e) {
            // Kafka has logged the unknown host, and keeps all its old overrides.
            return byAddress;
        }
    }

    /** Returns the maximum number of held connections on the client's listener. */
    long ofListener(Client client) {
        return Math.min(total, kafka.ofListener(client.listener()) / LIMIT_DIVISOR);
    }

    /** Returns the maximum number of held connections from the client's IP address. */
    long ofAddress(Client client) {
        return byAddress.getOrDefault(client.address(), kafka.perAddress()) / LIMIT_DIVISOR;
    }
}
