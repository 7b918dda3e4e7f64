package io.tollgate.kafka.keep.plan;

import java.util.Arrays;

/**
 * The sum of the amounts that were added within a sliding time window. An amount counts for the
 * whole window, and for at most an eighth of a window longer. The window may change between calls.
 * Not thread-safe.
 */
public final class SlidingSum {
    private static final int PARTS = 8;

    private final long[] parts = new long[PARTS + 1];
    private int current;
    private long currentSinceMs;
    private long sum;

    /** Returns the longest time for which an amount can count, in milliseconds. */
    public static long longestMs(long windowMs) {
        return (PARTS + 1) * Math.max(1, windowMs / PARTS);
    }

    public void add(long amount, long nowMs, long windowMs) {
        advance(nowMs, windowMs);
        parts[current] += amount;
        sum += amount;
    }

    public long get(long nowMs, long windowMs) {
        advance(nowMs, windowMs);
        return sum;
    }

    private void advance(long nowMs, long windowMs) {
        long partMs = Math.max(1, windowMs / PARTS);
        long steps = (nowMs - currentSinceMs) / partMs;
        if (steps >= parts.length) {
            Arrays.fill(parts, 0);
            sum = 0;
            currentSinceMs = nowMs;
            return;
        }
        for (; steps > 0; steps--) {
            current = (current + 1) % parts.length;
            sum -= parts[current];
            parts[current] = 0;
            currentSinceMs += partMs;
        }
    }
}
