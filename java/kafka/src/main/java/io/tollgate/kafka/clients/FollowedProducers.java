package io.tollgate.kafka.clients;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The {@link Producer}s that are followed, by their keys. {@link #use} takes no lock and allocates
 * nothing, because each request calls it. Calls of the other methods must not overlap.
 */
final class FollowedProducers {
    private static final int BITS = 14;
    private static final Producer[] NONE = {};

    /** A change replaces a bucket's array, so a reader never sees one change. Null means none. */
    private final AtomicReferenceArray<Producer[]> buckets = new AtomicReferenceArray<>(1 << BITS);
    /** Secret, so that no client can choose producer IDs that share a bucket. */
    private final long multiplier;

    FollowedProducers(long secret) {
        this.multiplier = secret * 0x9e37_79b9_7f4a_7c15L | 1;
    }

    /** Notes a request of the producer with this key. */
    void use(long key, long nowMs) {
        for (Producer producer : bucketOf(key)) {
            if (producer.key() == key) {
                producer.use(nowMs);
            }
        }
    }

    /** Follows a copy of a producer, and returns that copy. */
    Producer follow(Producer producer) {
        Producer copy = producer.copy();
        add(copy);
        return copy;
    }

    private void add(Producer producer) {
        Producer[] before = bucketOf(producer.key());
        Producer[] after = Arrays.copyOf(before, before.length + 1);
        after[before.length] = producer;
        buckets.set(indexOf(producer.key()), after);
    }

    /** Stops following a producer that {@link #follow} has returned. Call it only once. */
    void drop(Producer producer) {
        Producer[] before = bucketOf(producer.key());
        Producer[] after = Arrays.copyOf(before, before.length - 1);
        int place = Arrays.asList(after).indexOf(producer);
        if (place >= 0) {
            after[place] = before[after.length];
        }
        buckets.set(indexOf(producer.key()), after.length == 0 ? null : after);
    }

    /** Gives the producer with one key another. */
    void rename(long from, long to) {
        for (Producer producer : bucketOf(from)) {
            if (producer.key() == from) {
                drop(producer);
                producer.setKey(to);
                add(producer);
            }
        }
    }

    private Producer[] bucketOf(long key) {
        Producer[] bucket = buckets.get(indexOf(key));
        return bucket == null ? NONE : bucket;
    }

    private int indexOf(long key) {
        return (int) (key * multiplier >>> Long.SIZE - BITS);
    }
}
