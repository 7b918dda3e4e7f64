package io.tollgate.bench;

import static io.tollgate.bench.CommonsFilter.FALSE_POSITIVE_RATE;
import static io.tollgate.bench.CommonsFilter.LAYERS;
import static io.tollgate.bench.CommonsFilter.PER_LAYER;

import io.tollgate.Decision;
import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.TollgateStats;
import io.tollgate.bench.Turns.Cursor;
import io.tollgate.bench.Turns.Side;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.apache.commons.collections4.bloomfilter.IndexExtractor;
import org.apache.commons.collections4.bloomfilter.Shape;
import org.apache.commons.collections4.bloomfilter.SimpleBloomFilter;

/** Looks up an ID in the newest of four full layers, as a long-lived client's request does. */
final class KnownId {
    private static final long PERIOD_MS = 3_600_000 / LAYERS;
    private static final long NOW_MS = LAYERS * PERIOD_MS;

    private KnownId() {}

    static void measure() {
        long[] newest = Turns.shuffled((LAYERS - 1) * PER_LAYER, PER_LAYER, new SplittableRandom(1));
        // The quota only fits the layers to the IDs exactly: `remember` charges nothing.
        Tollgate gate = Tollgate.create(TollgateConfig.builder()
                .layers(LAYERS)
                .falsePositiveRate(FALSE_POSITIVE_RATE)
                .defaultQuota(LAYERS * PER_LAYER, 1.0)
                .build());
        Principal alice = gate.intern("alice", 0);
        // An earlier period shows how many IDs come. It has expired when the measurement begins.
        for (int id = 0; id < PER_LAYER; id++) {
            gate.remember(alice, id, 0);
        }
        Commons commons = new Commons();
        for (int id = 0; id < LAYERS * PER_LAYER; id++) {
            gate.remember(alice, id, (1 + id / PER_LAYER) * PERIOD_MS);
            commons.add(LAYERS - 1 - id / PER_LAYER, id);
        }
        TollgateStats before = gate.stats(alice, NOW_MS);

        Cursor ourIds = new Cursor(newest);
        Side ours = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                wrong += gate.track(alice, ourIds.next(), NOW_MS) == Decision.KNOWN ? 0 : 1;
            }
            return wrong;
        };
        Cursor peersIds = new Cursor(newest);
        Side peers = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                wrong += commons.contains(peersIds.next()) ? 0 : 1;
            }
            return wrong;
        };
        Turns.race("Engine in Java: track a known producer ID", "commons-collections", 1, ours, peers);

        TollgateStats after = gate.stats(alice, NOW_MS);
        if (after.layers() != LAYERS || after.reRecorded() != before.reRecorded()) {
            throw new IllegalStateException("not all were in the newest layer: " + before + ", then " + after);
        }
    }

    /**
     * The layers of the LayeredBloomFilter of commons-collections, which KIP-936 names. They are
     * asked one by one, the newest first, which is the fastest way. That filter's own {@code
     * contains} asks the oldest first, and creates a full-size filter for each call.
     */
    private static final class Commons {
        private final Shape shape = Shape.fromNP(PER_LAYER, FALSE_POSITIVE_RATE / LAYERS);
        private final SimpleBloomFilter[] newestFirst = new SimpleBloomFilter[LAYERS];

        Commons() {
            Arrays.setAll(newestFirst, _ -> new SimpleBloomFilter(shape));
        }

        void add(int age, long id) {
            newestFirst[age].merge(CommonsFilter.indices(id, shape));
        }

        boolean contains(long id) {
            IndexExtractor indices = CommonsFilter.indices(id, shape);
            for (SimpleBloomFilter layer : newestFirst) {
                if (layer.contains(indices)) {
                    return true;
                }
            }
            return false;
        }
    }
}
