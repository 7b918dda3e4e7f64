package io.tollgate.kafka.compat;

/** @deprecated An old name of {@link Kafka35Logs}. */
@Deprecated
public final class Kafka39Logs extends Kafka35Logs {}
