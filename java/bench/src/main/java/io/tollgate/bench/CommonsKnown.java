package io.tollgate.bench;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.commons.codec.digest.MurmurHash3;
import org.apache.commons.collections4.bloomfilter.EnhancedDoubleHasher;
import org.apache.commons.collections4.bloomfilter.Hasher;
import org.apache.commons.collections4.bloomfilter.IndexExtractor;
import org.apache.commons.collections4.bloomfilter.LayerManager;
import org.apache.commons.collections4.bloomfilter.LayeredBloomFilter;
import org.apache.commons.collections4.bloomfilter.Shape;
import org.apache.commons.collections4.bloomfilter.SimpleBloomFilter;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** The LayeredBloomFilter of commons-collections, which KIP-936 names, with four full layers. */
@State(Scope.Benchmark)
public class CommonsKnown {
    @Param({"1000", "250000"})
    public int perLayer;

    long[] newest;

    private Shape shape;
    private SimpleBloomFilter[] newestFirst;

    @Setup
    public void fill() {
        // The rate of one layer, so that all together have the full rate.
        double share = 1 - Math.pow(1 - Ids.FALSE_POSITIVE_RATE, 1.0 / Ids.LAYERS);
        shape = Shape.fromNP(perLayer, share);
        LayerManager.Builder<SimpleBloomFilter> layers = LayerManager.builder();
        layers.setSupplier(() -> new SimpleBloomFilter(shape));
        layers.setCleanup(LayerManager.Cleanup.onMaxSize(Ids.LAYERS));
        LayeredBloomFilter<SimpleBloomFilter> filter = new LayeredBloomFilter<>(shape, layers.get());
        for (int layer = Ids.LAYERS - 1; layer >= 0; layer--) {
            for (long id = Ids.first(layer, perLayer); id < Ids.first(layer + 1, perLayer); id++) {
                filter.merge(hasher(id));
            }
            if (layer > 0) {
                filter.next();
            }
        }
        if (filter.getDepth() != Ids.LAYERS) {
            throw new IllegalStateException("commons-collections has " + filter.getDepth() + " layers");
        }
        newestFirst = new SimpleBloomFilter[Ids.LAYERS];
        Arrays.setAll(newestFirst, age -> filter.get(Ids.LAYERS - 1 - age));
        newest = Ids.shuffled(0, perLayer);
        Ids.check("commons-collections", newest, this::contains);
    }

    /**
     * Asks layer by layer, the newest first, which is the fastest way. The filter's {@code
     * contains} gives the same answer, but asks the oldest first, and creates a full-size filter
     * for each call.
     */
    boolean contains(long id) {
        IndexExtractor indices = hasher(id).indices(shape);
        for (SimpleBloomFilter layer : newestFirst) {
            if (layer.contains(indices)) {
                return true;
            }
        }
        return false;
    }

    private static Hasher hasher(long id) {
        byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(id).array();
        long[] hash = MurmurHash3.hash128x64(bytes);
        return new EnhancedDoubleHasher(hash[0], hash[1]);
    }
}
