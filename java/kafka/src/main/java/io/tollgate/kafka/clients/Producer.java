package io.tollgate.kafka.clients;

/** A producer that is followed through its requests, to see whether its client goes on using it. */
final class Producer {
    /**
     * A producer that was in use for so long has served its client, even if that has since ended.
     */
    static final long LONG_LIFE_MS = 3 * 60_000;

    final Origin origin;
    /** Whether the broker had seen no ID of this shape lately. */
    final boolean isFirstOfShape;

    private final long firstMs;
    /** Volatile, because request threads write it without a lock. Any recent value will do. */
    private volatile long lastMs;
    /** Its producer ID, or the key of its transactional ID until it has one. */
    private volatile long key;

    Producer(Origin origin, boolean isFirstOfShape, long key, long nowMs) {
        this.origin = origin;
        this.isFirstOfShape = isFirstOfShape;
        this.key = key;
        this.firstMs = nowMs;
        this.lastMs = nowMs;
    }

    /** Returns a copy, which one more list can follow and drop by itself. */
    Producer copy() {
        return new Producer(origin, isFirstOfShape, key, firstMs);
    }

    long key() {
        return key;
    }

    void setKey(long key) {
        this.key = key;
    }

    void use(long nowMs) {
        if (nowMs > lastMs) {
            lastMs = nowMs;
        }
    }

    long ageMs(long nowMs) {
        return nowMs - firstMs;
    }

    long lastMs() {
        return lastMs;
    }

    /**
     * Whether its life was short, and it has since been silent for at least as long. So a producer
     * counts as abandoned until its second request.
     */
    boolean isAbandoned(long nowMs) {
        long lifeMs = lastMs - firstMs;
        return lifeMs == 0 || lifeMs < LONG_LIFE_MS && nowMs - lastMs >= lifeMs;
    }
}
