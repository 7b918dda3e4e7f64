package io.tollgate.bench;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OperationsPerInvocation;

/**
 * Looks up a key of the newest layer, as each request of a long-lived client does. All get the
 * same keys in the same random order, as a {@code long}, so boxing and hashing count.
 */
public class KnownNewest extends Measured {
    @Benchmark
    public long tollgateTrack(TollgateKnown peer, Cursor at) {
        return peer.gate.track(peer.alice, at.next(peer.newest), peer.now);
    }

    @Benchmark
    @OperationsPerInvocation(Batch.KEYS)
    public long[] tollgateMany(TollgateKnown peer, Batch batch) {
        peer.gate.trackMany(peer.alice, batch.next(peer.newest), peer.now, batch.decisions);
        return batch.decisions;
    }

    @Benchmark
    public boolean concurrentHashMap(SetKnown peer, Cursor at) {
        return peer.set.contains(at.next(peer.newest));
    }

    @Benchmark
    public boolean commonsLayered(CommonsKnown peer, Cursor at) {
        return peer.contains(at.next(peer.newest));
    }

    @Benchmark
    public Boolean caffeine(CaffeineKnown peer, Cursor at) {
        return peer.cache.getIfPresent(at.next(peer.newest));
    }
}
