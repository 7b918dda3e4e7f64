package io.tollgate.kafka.broker;

import java.net.InetAddress;

/**
 * The client that sent a request.
 *
 * @param listener the name of the listener that it is connected to
 * @param id its client.id
 * @param software the name that its library sends, or {@link #UNKNOWN}
 * @param version the version that its library sends, or {@link #UNKNOWN}
 * @param isTransactional whether the request is known to come from a transactional producer
 * @param topic the first topic that the request writes to, or null if it writes to none
 */
public record Client(
        InetAddress address,
        String listener,
        String id,
        String software,
        String version,
        boolean isTransactional,
        String topic) {
    /** What Kafka fills in for a library that sends no name and version. */
    public static final String UNKNOWN = "unknown";

    public Client(InetAddress address, String listener, String id, String software, String version) {
        this(address, listener, id, software, version, false, null);
    }

    public Client asTransactional() {
        return new Client(address, listener, id, software, version, true, topic);
    }

    public Client writingTo(String topic) {
        return new Client(address, listener, id, software, version, isTransactional, topic);
    }
}
