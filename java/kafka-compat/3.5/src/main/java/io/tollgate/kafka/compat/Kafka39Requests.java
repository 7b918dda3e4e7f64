package io.tollgate.kafka.compat;

/** An old name of {@link Kafka35Requests}. */
public final class Kafka39Requests extends Kafka35Requests {}
