/**
 * Reads and writes the two kinds of file that outlast a restart: Kafka's own snapshot
 * ({@link KafkaSnapshot}), and the agent's {@link PackedFile} beside it.
 */
package io.tollgate.kafka.store.file;
