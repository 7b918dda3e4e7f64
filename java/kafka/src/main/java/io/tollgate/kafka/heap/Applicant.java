package io.tollgate.kafka.heap;

/**
 * Who asks for room in the heap for a new producer.
 *
 * @param source the number of the client's address, as in the quota
 */
public record Applicant(String user, long source, boolean isTransactional) {}
