package io.tollgate.kafka.compat;

/** An old name of {@link Kafka35Logs}. */
public final class Kafka39Logs extends Kafka35Logs {}
