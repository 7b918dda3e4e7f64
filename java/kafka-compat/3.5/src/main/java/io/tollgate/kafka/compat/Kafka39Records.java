package io.tollgate.kafka.compat;

/** An old name of {@link Kafka35Records}. */
public final class Kafka39Records extends Kafka35Records {}
