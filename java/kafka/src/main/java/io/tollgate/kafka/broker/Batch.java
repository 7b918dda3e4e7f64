package io.tollgate.kafka.broker;

/**
 * A record batch of a produce request that has a producer ID. Since message format v2 a request has
 * at most one batch per partition.
 *
 * @param topic the topic as the request names it: by name, or since version 13 by topic ID
 * @param sequence the sequence number of its first record
 * @param records how many records it has; the next batch's sequence number is higher by that
 */
public record Batch(Object topic, int partition, long producerId, int sequence, int records) {}
