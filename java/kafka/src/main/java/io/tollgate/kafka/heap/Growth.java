package io.tollgate.kafka.heap;

/** Tells by how much a counter has grown lately, if it is read now and then. Not thread-safe. */
final class Growth {
    private final SlidingSum recent = new SlidingSum();
    private long before;

    /** @param count the counter as it is now */
    long within(long windowMs, long count, long nowMs) {
        recent.add(count - before, nowMs, windowMs);
        before = count;
        return recent.get(nowMs, windowMs);
    }
}
