package io.tollgate.bench;

import io.tollgate.LayeredBloomFilter;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Inserts new keys without an end, so that layers fill, expire and are replaced. */
public class FilterNew extends Brief {
    @Benchmark
    public boolean tollgate(Ours state) {
        return state.filter.insert(state.keys++);
    }

    @Benchmark
    public boolean commons(Peer state) {
        return state.filter.insert(state.keys++);
    }

    @Benchmark
    @OperationsPerInvocation(Batch.KEYS)
    public boolean[] tollgateMany(Ours state) {
        return state.filter.insertMany(state.nextBatch());
    }

    @Benchmark
    @OperationsPerInvocation(Batch.KEYS)
    public boolean[] commonsMany(Peer state) {
        return state.filter.insertMany(state.nextBatch());
    }

    /** The system's clock, and a further period for each layer's worth of keys. */
    @State(Scope.Thread)
    public abstract static class FastClock implements InstantSource {
        long keys;

        private final long start = System.nanoTime();
        private final long[] batch = new long[Batch.KEYS];

        long[] nextBatch() {
            for (int i = 0; i < batch.length; i++) {
                batch[i] = keys++;
            }
            return batch;
        }

        @Override
        public long millis() {
            return (System.nanoTime() - start) / 1_000_000 + keys / CommonsFilter.PER_LAYER * CommonsFilter.PERIOD_MS;
        }

        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis());
        }

        /** The filter must know the keys of three periods ago, and none before them. */
        void check(String name, LongPredicate insert) {
            while (keys < Ids.LAYERS * CommonsFilter.PER_LAYER) {
                insert.test(keys++);
            }
            int oldest = (int) (keys / CommonsFilter.PER_LAYER) - (Ids.LAYERS - 1);
            long first = Ids.first(oldest, CommonsFilter.PER_LAYER);
            long kept = IntStream.rangeClosed(1, 1_000)
                    .filter(i -> !insert.test(first + i))
                    .count();
            // A batch that ends in a period brings its earlier keys into that period, too.
            long overdue = IntStream.rangeClosed(1, 1_000)
                    .filter(i -> !insert.test(first - Batch.KEYS - i))
                    .count();
            if (kept < 1_000 || overdue > 20) {
                throw new IllegalStateException(
                        name + " knows " + kept + " live and " + overdue + " expired keys of 1,000");
            }
        }
    }

    public static class Ours extends FastClock {
        LayeredBloomFilter filter;

        @Setup
        public void make() {
            filter = LayeredBloomFilter.builder(CommonsFilter.PER_WINDOW, CommonsFilter.WINDOW, Ids.FALSE_POSITIVE_RATE)
                    .clock(this)
                    .build();
        }

        @TearDown
        public void check() {
            check("Tollgate", filter::insert);
        }
    }

    public static class Peer extends FastClock {
        CommonsFilter filter;

        @Setup
        public void make() {
            filter = new CommonsFilter(this::millis);
        }

        @TearDown
        public void check() {
            check("commons-collections", filter::insert);
        }
    }
}
