package io.tollgate.demo;

/**
 * When a flood ends. It counts the stock broker's producer IDs, and those that the guarded broker
 * has on disk.
 *
 * @param needed the demo shows nothing with fewer, so a slow machine gets more time for these
 * @param wanted the flood goes on to these while its time lasts
 */
record Goal(long needed, long wanted) {
    boolean isReached(long producerIds, boolean isTimeOver) {
        return producerIds > (isTimeOver ? needed : wanted);
    }
}
