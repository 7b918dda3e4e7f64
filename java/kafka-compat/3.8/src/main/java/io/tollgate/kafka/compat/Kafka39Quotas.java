package io.tollgate.kafka.compat;

/** @deprecated An old name of {@link Kafka38Quotas}. */
@Deprecated
public final class Kafka39Quotas extends Kafka38Quotas {}
