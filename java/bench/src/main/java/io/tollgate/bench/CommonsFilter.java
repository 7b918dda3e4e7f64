package io.tollgate.bench;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.commons.collections4.bloomfilter.EnhancedDoubleHasher;
import org.apache.commons.collections4.bloomfilter.IndexExtractor;
import org.apache.commons.collections4.bloomfilter.LayerManager;
import org.apache.commons.collections4.bloomfilter.LayeredBloomFilter;
import org.apache.commons.collections4.bloomfilter.Shape;
import org.apache.commons.collections4.bloomfilter.SimpleBloomFilter;

/**
 * The LayeredBloomFilter of commons-collections with a clock and a lock, at its fastest. A key of
 * the newest layer takes no lock, and meets no other layer. The filter's own {@code contains} is
 * much slower: see {@link KnownId}.
 */
final class CommonsFilter {
    static final int LAYERS = 4;
    /** Over all layers together. */
    static final double FALSE_POSITIVE_RATE = 0.001;

    static final int PER_LAYER = 250_000;
    static final long PERIOD_MS = 1_200_000;
    /** A key stays for all periods but one. Tollgate's filter gets the same layers from these. */
    static final Duration WINDOW = Duration.ofMillis((LAYERS - 1) * PERIOD_MS);

    static final int PER_WINDOW = (LAYERS - 1) * PER_LAYER;

    private final Shape shape;
    private final LayeredBloomFilter<SimpleBloomFilter> filter;
    private final LongSupplier clockMs;
    private volatile SimpleBloomFilter newest;
    private volatile long nextLayerMs;

    CommonsFilter(int perLayer, LongSupplier clockMs) {
        shape = Shape.fromNP(perLayer, FALSE_POSITIVE_RATE / LAYERS);
        this.clockMs = clockMs;
        LayerManager.Builder<SimpleBloomFilter> layers = LayerManager.builder();
        layers.setSupplier(() -> new SimpleBloomFilter(shape));
        // The cleanup runs before a layer is added.
        layers.setCleanup(LayerManager.Cleanup.onMaxSize(LAYERS - 1));
        filter = new LayeredBloomFilter<>(shape, layers.get());
        newest = filter.get(0);
        nextLayerMs = clockMs.getAsLong() + PERIOD_MS;
    }

    /** Returns whether the key was new. */
    boolean insert(long key) {
        long nowMs = clockMs.getAsLong();
        IndexExtractor indices = indices(key, shape);
        if (nowMs < nextLayerMs && newest.contains(indices)) {
            return false;
        }
        return add(indices, nowMs);
    }

    /** Returns a key's bits in a layer of this shape. */
    static IndexExtractor indices(long key, Shape shape) {
        return new EnhancedDoubleHasher(mix(key), mix(~key)).indices(shape);
    }

    /** The last step of MurmurHash3, which is enough for an integer. */
    private static long mix(long key) {
        long hash = (key ^ key >>> 33) * 0xff51_afd7_ed55_8ccdL;
        hash = (hash ^ hash >>> 33) * 0xc4ce_b9fe_1a85_ec53L;
        return hash ^ hash >>> 33;
    }

    private synchronized boolean add(IndexExtractor indices, long nowMs) {
        while (nowMs >= nextLayerMs) {
            filter.next();
            newest = filter.get(filter.getDepth() - 1);
            nextLayerMs += PERIOD_MS;
        }
        boolean isNew = filter.processBloomFilters(layer -> !layer.contains(indices));
        newest.merge(indices);
        return isNew;
    }
}
