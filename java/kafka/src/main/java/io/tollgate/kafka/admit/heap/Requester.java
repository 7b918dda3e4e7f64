package io.tollgate.kafka.admit.heap;

/**
 * The sender of a request that adds producer state.
 *
 * @param source the number that identifies the sender's IP address
 * @param sensorBytes the bytes of the metrics that Kafka creates for the sender's client quota. It
 *     is 0 while the broker has few such metrics
 */
public record Requester(String user, long source, boolean isTransactional, int sensorBytes) {
    public Requester(String user, long source, boolean isTransactional) {
        this(user, source, isTransactional, 0);
    }
}
