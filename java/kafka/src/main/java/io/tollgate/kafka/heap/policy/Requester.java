package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.broker.Client;

/**
 * Who asks for room in the heap for a new producer.
 *
 * @param client null after {@link #withoutClient}
 * @param source the number of the client's address, as in the quota
 * @param sensorBytes what its client adds in sensors of quotas, while those are over their share
 */
public record Requester(String user, Client client, long source, boolean isTransactional, int sensorBytes) {
    public Requester(String user, Client client, long source, boolean isTransactional) {
        this(user, client, source, isTransactional, 0);
    }

    /** To be kept beyond the request. A client's ID can take 32 kB. */
    public Requester withoutClient() {
        return new Requester(user, null, source, isTransactional, sensorBytes);
    }
}
