package io.tollgate.kafka.heap;

/**
 * Who asks for room in the heap for a new producer.
 *
 * @param source the number of the client's address, as in the quota
 * @param sensorBytes what its client adds in sensors of quotas, while those are over their share
 */
public record Applicant(String user, long source, boolean isTransactional, int sensorBytes) {
    public Applicant(String user, long source, boolean isTransactional) {
        this(user, source, isTransactional, 0);
    }
}
