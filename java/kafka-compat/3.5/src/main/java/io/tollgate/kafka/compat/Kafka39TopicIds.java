package io.tollgate.kafka.compat;

/** @deprecated An old name of {@link Kafka35TopicIds}. */
@Deprecated
public final class Kafka39TopicIds extends Kafka35TopicIds {}
