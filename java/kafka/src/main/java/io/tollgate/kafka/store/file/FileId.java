package io.tollgate.kafka.store.file;

/**
 * The identity of a {@link PackedFile}: the agent's file beside one of Kafka's producer snapshots.
 * It has a random part, because after a truncation, a log can have a different snapshot at the same
 * offset.
 *
 * @param offset the offset of the file's snapshot
 * @param number a random number, or in format version 1 the file's checksum
 */
public record FileId(long offset, int number) {}
