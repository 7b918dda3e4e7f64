package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.heap.policy.SlidingSum;

/** Tells by how much a counter has grown lately, if it is read now and then. Not thread-safe. */
public final class RecentGrowth {
    private final SlidingSum recent = new SlidingSum();
    private long before;

    /** @param count the counter as it is now */
    public long within(long windowMs, long count, long nowMs) {
        recent.add(count - before, nowMs, windowMs);
        before = count;
        return recent.get(nowMs, windowMs);
    }
}
