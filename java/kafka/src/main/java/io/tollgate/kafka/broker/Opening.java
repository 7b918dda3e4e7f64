package io.tollgate.kafka.broker;

/** A producer's transaction comes to a further partition. */
public record Opening(long producerId, String topic, int partition) {}
