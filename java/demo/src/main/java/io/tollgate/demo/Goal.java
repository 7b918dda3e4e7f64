package io.tollgate.demo;

/**
 * When a flood ends. It counts a broker's producer IDs. If the flood must reach the disk, it counts
 * only those on disk.
 *
 * @param needed the demo shows nothing with fewer, so a slow machine gets more time for these
 * @param wanted the flood goes on to these while its time lasts
 */
record Goal(long needed, long wanted) {
    boolean isReached(long producerIds, boolean isTimeOver) {
        return producerIds > (isTimeOver ? needed : wanted);
    }
}
