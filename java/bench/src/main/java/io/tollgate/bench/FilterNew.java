package io.tollgate.bench;

import static io.tollgate.bench.CommonsFilter.FALSE_POSITIVE_RATE;
import static io.tollgate.bench.CommonsFilter.PERIOD_MS;
import static io.tollgate.bench.CommonsFilter.PER_LAYER;
import static io.tollgate.bench.CommonsFilter.PER_WINDOW;
import static io.tollgate.bench.CommonsFilter.WINDOW;

import io.tollgate.LayeredBloomFilter;
import io.tollgate.bench.Turns.Side;
import java.time.Instant;
import java.time.InstantSource;

/** Inserts new keys without an end, so that layers fill, expire and are replaced. */
final class FilterNew {
    private FilterNew() {}

    static void measure() {
        FastClock ourClock = new FastClock();
        LayeredBloomFilter filter = LayeredBloomFilter.builder(PER_WINDOW, WINDOW, FALSE_POSITIVE_RATE)
                .clock(ourClock)
                .build();
        Side ours = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                wrong += filter.insert(ourClock.keys++) ? 0 : 1;
            }
            return wrong;
        };
        FastClock peersClock = new FastClock();
        CommonsFilter commons = new CommonsFilter(PER_LAYER, peersClock::millis);
        Side peers = calls -> {
            int wrong = 0;
            for (int i = 0; i < calls; i++) {
                wrong += commons.insert(peersClock.keys++) ? 0 : 1;
            }
            return wrong;
        };
        Turns.race("Filter in Java: insert a new key", "commons-collections", 1, ours, peers);
    }

    /** The system's clock, and a further period for each layer's worth of keys. */
    private static final class FastClock implements InstantSource {
        private final long start = System.nanoTime();
        private long keys;

        @Override
        public long millis() {
            return (System.nanoTime() - start) / 1_000_000 + keys / PER_LAYER * PERIOD_MS;
        }

        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis());
        }
    }
}
