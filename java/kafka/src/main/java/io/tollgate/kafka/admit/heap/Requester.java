package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.broker.Client;

/**
 * The sender of a request that adds producer state.
 *
 * @param client the sender's client ID and software, or null after {@link #withoutClient}
 * @param source the number that identifies the sender's IP address
 * @param sensorBytes the bytes of the metrics that Kafka creates for the sender's client quota. It
 *     is 0 while the broker has few such metrics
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
