package io.tollgate.bench;

import io.tollgate.LayeredBloomFilter;
import java.util.function.LongPredicate;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Threads;

/** Inserts a key that the newest layer has already. Each call reads the clock and hashes. */
public class FilterInsert extends Brief {
    private static final long[] KEYS = Ids.shuffled(0, CommonsFilter.PER_LAYER);

    @Benchmark
    public boolean tollgate(Ours state, SpreadCursor at) {
        return state.filter.insert(at.next(KEYS));
    }

    @Benchmark
    public boolean commons(Peer state, SpreadCursor at) {
        return state.filter.insert(at.next(KEYS));
    }

    @Benchmark
    @Threads(2)
    public boolean tollgateTwoThreads(Ours state, SpreadCursor at) {
        return state.filter.insert(at.next(KEYS));
    }

    @Benchmark
    @Threads(2)
    public boolean commonsTwoThreads(Peer state, SpreadCursor at) {
        return state.filter.insert(at.next(KEYS));
    }

    @Benchmark
    @OperationsPerInvocation(Batch.KEYS)
    public boolean[] tollgateMany(Ours state, Batch batch) {
        return state.filter.insertMany(batch.next(KEYS));
    }

    @Benchmark
    @OperationsPerInvocation(Batch.KEYS)
    public boolean[] commonsMany(Peer state, Batch batch) {
        return state.filter.insertMany(batch.next(KEYS));
    }

    @State(Scope.Benchmark)
    public static class Ours {
        LayeredBloomFilter filter;

        @Setup
        public void make() {
            filter = LayeredBloomFilter.create(CommonsFilter.PER_WINDOW, CommonsFilter.WINDOW, Ids.FALSE_POSITIVE_RATE);
            fill("Tollgate", filter::insert);
        }
    }

    @State(Scope.Benchmark)
    public static class Peer {
        CommonsFilter filter;

        @Setup
        public void make() {
            filter = new CommonsFilter(() -> System.nanoTime() / 1_000_000);
            fill("commons-collections", filter::insert);
        }
    }

    private static void fill(String name, LongPredicate insert) {
        for (long key : KEYS) {
            insert.test(key);
        }
        Ids.check(name, KEYS, key -> !insert.test(key));
    }
}
