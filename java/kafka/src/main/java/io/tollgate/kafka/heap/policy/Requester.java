package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.broker.Client;

/**
 * The client that asks to add producer state.
 *
 * @param client the client application, or null after {@link #withoutClient}
 * @param source the number that identifies the client's IP address
 * @param sensorBytes the bytes that the client adds to Kafka's quota sensors. It is 0 while those
 *     are below their limit
 */
public record Requester(String user, Client client, long source, boolean isTransactional, int sensorBytes) {
    public Requester(String user, Client client, long source, boolean isTransactional) {
        this(user, client, source, isTransactional, 0);
    }

    /**
     * Returns a copy that may be kept after the request. It leaves out the client, because a client
     * ID can take 32 kB.
     */
    public Requester withoutClient() {
        return new Requester(user, null, source, isTransactional, sensorBytes);
    }
}
