package io.tollgate.kafka.keep.plan;

import java.util.Arrays;

/**
 * Divides a capacity by max-min fairness: the largest demands are lowered to one common level, and
 * all smaller demands are met in full.
 */
public final class MaxMinFairShare {
    private MaxMinFairShare() {}

    /**
     * Returns the highest level at which the demands, each capped at that level, fit into the
     * capacity. Returns {@link Long#MAX_VALUE} if all demands fit in full.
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
