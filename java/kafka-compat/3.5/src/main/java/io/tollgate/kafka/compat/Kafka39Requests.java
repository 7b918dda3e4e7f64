package io.tollgate.kafka.compat;

/** @deprecated An old name of {@link Kafka35Requests}. */
@Deprecated
public final class Kafka39Requests extends Kafka35Requests {}
