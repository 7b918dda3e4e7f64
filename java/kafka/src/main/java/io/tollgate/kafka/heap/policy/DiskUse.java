package io.tollgate.kafka.heap.policy;

/**
 * What producer state takes of one disk, in bytes. Entries can move to that disk while {@code
 * freeBytes} exceeds {@code reserveBytes}.
 *
 * @param directory the first of Kafka's {@code log.dirs} that lies on the disk
 * @param usedBytes the store, the packed files, and Kafka's snapshots of the logs that have any
 * @param reserveBytes the free space that the next snapshots and merges of its logs need
 */
public record DiskUse(String directory, long usedBytes, long reserveBytes, long freeBytes) {}
