package io.tollgate.kafka.pack;

/**
 * Names one {@link PackedFile}. A log can reach an offset twice with different records, so the
 * offset alone is not enough.
 *
 * @param offset that of its snapshot
 * @param number a random one, or in version 1 the file's checksum
 */
record FileId(long offset, int number) {}
