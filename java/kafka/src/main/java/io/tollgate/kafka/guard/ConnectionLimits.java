package io.tollgate.kafka.guard;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.KafkaLimits.Connections;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;

/**
 * How many connections refusals and delays may hold. They get a sixteenth of the heap, and a
 * quarter of each limit that other clients need, too.
 *
 * <p>As in Kafka, an override holds only for its listener or address. A dynamic change applies
 * within ten seconds.
 *
 * @param byAddress Kafka's limits for the addresses of {@link Connections#byHost}
 */
record ConnectionLimits(long total, Connections kafka, Map<InetAddress, Long> byAddress) {
    /** Before the first reading. */
    static final ConnectionLimits NONE = new ConnectionLimits(0, Connections.read(Map.of()), Map.of());

    /** A connection with its TLS buffers, as KIP-1015 gives it. */
    private static final int CONNECTION_BYTES = 100 << 10;

    private static final int HEAP_DIVISOR = 16;
    private static final int LIMIT_DIVISOR = 4;

    /**
     * Like Kafka, it looks up host names only when the overrides have changed.
     *
     * @param descriptors the file descriptors that would be free without the held connections
     * @param properties the broker's, with its dynamic configs
     */
    ConnectionLimits renewed(long heapBytes, long descriptors, Map<String, ?> properties) {
        Connections next = Connections.read(properties);
        return new ConnectionLimits(
                Math.min(
                        heapBytes / HEAP_DIVISOR / CONNECTION_BYTES,
                        Math.min(descriptors, next.total()) / LIMIT_DIVISOR),
                next,
                next.byHost().equals(kafka.byHost()) ? byAddress : resolved(next.byHost()));
    }

    private Map<InetAddress, Long> resolved(Map<String, Long> byHost) {
        Map<InetAddress, Long> next = new HashMap<>();
        try {
            for (Map.Entry<String, Long> override : byHost.entrySet()) {
                next.put(InetAddress.getByName(override.getKey()), override.getValue());
            }
            return next;
        } catch (UnknownHostException e) {
            // Kafka has reported it, and keeps all its old overrides.
            return byAddress;
        }
    }

    long ofListener(Client client) {
        return Math.min(total, kafka.ofListener(client.listener()) / LIMIT_DIVISOR);
    }

    long ofAddress(Client client) {
        return byAddress.getOrDefault(client.address(), kafka.perAddress()) / LIMIT_DIVISOR;
    }
}
