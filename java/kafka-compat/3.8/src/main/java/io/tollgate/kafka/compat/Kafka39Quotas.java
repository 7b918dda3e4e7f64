package io.tollgate.kafka.compat;

/** An old name of {@link Kafka38Quotas}. */
public final class Kafka39Quotas extends Kafka38Quotas {}
