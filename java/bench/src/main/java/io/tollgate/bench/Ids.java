package io.tollgate.bench;

import java.util.SplittableRandom;
import java.util.function.LongPredicate;

/**
 * The IDs in the filters. Layer 0, the newest, has the first {@code perLayer} IDs, and older layers
 * follow.
 */
final class Ids {
    static final int LAYERS = 4;
    /** Over all layers together. */
    static final double FALSE_POSITIVE_RATE = 0.001;
    /** No layer has this id or a higher one. */
    static final long STRANGERS = 1L << 40;

    private static final int SAMPLE = 1_000;

    private Ids() {}

    static long first(int layer, int perLayer) {
        return (long) layer * perLayer;
    }

    /** A layer's IDs in random order. */
    static long[] shuffled(int layer, int perLayer) {
        SplittableRandom random = new SplittableRandom(42);
        long[] ids = new long[perLayer];
        for (int i = 0; i < perLayer; i++) {
            int j = random.nextInt(i + 1);
            ids[i] = ids[j];
            ids[j] = first(layer, perLayer) + i;
        }
        return ids;
    }

    /**
     * Checks that {@code contains} knows the IDs, and no others. It takes a sample.
     *
     * @throws IllegalStateException if not
     */
    static void check(String peer, long[] ids, LongPredicate contains) {
        int strangers = 0;
        for (int i = 0; i < SAMPLE; i++) {
            long id = ids[i % ids.length];
            if (!contains.test(id)) {
                throw new IllegalStateException(peer + " doesn't know " + id);
            }
            if (contains.test(STRANGERS + i)) {
                strangers++;
            }
        }
        // Ten times the rate. One in 1,000 is expected, and 11 practically never happen by chance.
        if (strangers > SAMPLE / 100) {
            throw new IllegalStateException(peer + " knows " + strangers + " of " + SAMPLE + " strangers");
        }
    }
}
