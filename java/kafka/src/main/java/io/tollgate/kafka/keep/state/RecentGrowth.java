package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.keep.plan.SlidingSum;

/**
 * Tells how much a counter has grown within a sliding time window, from regular readings of that
 * counter. Not thread-safe.
 */
public final class RecentGrowth {
    private final SlidingSum recent = new SlidingSum();
    private long before;

    /** Records a reading of the counter, and returns its growth within the window. */
    public long within(long windowMs, long count, long nowMs) {
        recent.add(count - before, nowMs, windowMs);
        before = count;
        return recent.get(nowMs, windowMs);
    }
}
