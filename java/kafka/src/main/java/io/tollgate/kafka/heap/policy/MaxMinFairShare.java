package io.tollgate.kafka.heap.policy;

import java.util.Arrays;

/** Shares room fairly: those who hold most are cut to one level, and all others lose nothing. */
public final class MaxMinFairShare {
    private MaxMinFairShare() {}

    /**
     * The highest level at which all fit into the room; {@link Long#MAX_VALUE} if they fit uncut.
     */
    public static long of(long[] demands, long capacity) {
        long[] sorted = demands.clone();
        Arrays.sort(sorted);
        long left = Math.max(0, capacity);
        for (int i = 0; i < sorted.length; i++) {
            long share = left / (sorted.length - i);
            if (sorted[i] > share) {
                return share;
            }
            left -= sorted[i];
        }
        return Long.MAX_VALUE;
    }
}
