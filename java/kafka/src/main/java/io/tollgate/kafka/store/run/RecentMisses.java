package io.tollgate.kafka.store.run;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Producer IDs that one {@link EntryStore} has recently looked up in vain. A replay or a follower
 * first checks many batches, and then looks each of their producers up again. With random IDs, each
 * lookup reads the disk.
 *
 * <p>All stores share one table of at most 300 kB, in which a later miss may replace any other. The
 * store's monitor guards an instance.
 */
final class RecentMisses {
    private static final int SLOT_BITS = 13;

    /** 2^64 divided by the golden ratio. It spreads neighbouring IDs over the slots. */
    private static final long HASH_FACTOR = 0x9e37_79b9_7f4a_7c15L;

    private record Miss(long generation, long producerId) {}

    /**
     * The shared table. It needs no lock, because a miss is immutable and true for ever: a thread that
     * sees an outdated slot only reads the disk again.
     */
    private static final Miss[] TABLE = new Miss[1 << SLOT_BITS];

    private static final AtomicLong GENERATIONS = new AtomicLong();

    /** The mark of this object's valid misses. No other object ever has it. */
    private long generation = GENERATIONS.incrementAndGet();

    void add(long producerId) {
        TABLE[slotOf(producerId)] = new Miss(generation, producerId);
    }

    boolean contains(long producerId) {
        Miss miss = TABLE[slotOf(producerId)];
        return miss != null && miss.generation == generation && miss.producerId == producerId;
    }

    /** Forgets all misses. Call it before the store gains entries. It allocates nothing. */
    void clear() {
        generation = GENERATIONS.incrementAndGet();
    }

    private static int slotOf(long producerId) {
        return (int) (producerId * HASH_FACTOR >>> (Long.SIZE - SLOT_BITS));
    }
}
