package io.tollgate.kafka.pack;

/**
 * The identity of one {@link PackedFile}. After a truncation, a log can reach the same offset with
 * different records, so the offset alone is not enough.
 *
 * @param offset the offset of the file's snapshot
 * @param number a random number, or in format version 1 the file's checksum
 */
record FileId(long offset, int number) {}
