package io.tollgate.kafka.compat;

/** An old name of {@link Kafka35TopicIds}. */
public final class Kafka39TopicIds extends Kafka35TopicIds {}
