package io.tollgate.kafka.compat;

/** @deprecated An old name of {@link Kafka35Records}. */
@Deprecated
public final class Kafka39Records extends Kafka35Records {}
