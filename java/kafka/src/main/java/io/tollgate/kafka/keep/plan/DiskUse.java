package io.tollgate.kafka.keep.plan;

/**
 * What producer state takes of one disk, in bytes. Entries can move to that disk while {@code
 * freeBytes} exceeds {@code reserveBytes}.
 *
 * @param directory the first of Kafka's {@code log.dirs} that lies on the disk
 * @param usedBytes the store, the packed files, and Kafka's snapshots of the logs that have any
 * @param reserveBytes the free space that the next snapshots and merges of its logs need
 */
public record DiskUse(String directory, long usedBytes, long reserveBytes, long freeBytes) {
    /** Returns the bytes by which producer state can grow before the disk takes no more entries. */
    public long roomBytes() {
        return Math.max(0, freeBytes - reserveBytes);
    }

    /** Returns the bytes that producer state takes or keeps free. */
    public long neededBytes() {
        return usedBytes + reserveBytes;
    }

    /**
     * Returns {@link #neededBytes} as a percentage of the space that all other files leave. It is
     * rounded down, so 100 means that no entry can move to this disk.
     */
    public long percent() {
        // The free space of a file system that tells no size is Long.MAX_VALUE.
        return roomBytes() == 0 ? 100 : (long) (100.0 * neededBytes() / ((double) usedBytes + freeBytes));
    }
}
