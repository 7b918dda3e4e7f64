package io.tollgate.bench;

import org.openjdk.jmh.annotations.Benchmark;

/**
 * Looks up a key of the newest layer, as each request of a long-lived client does. Both get the
 * same keys in the same random order, as a {@code long}, so boxing and hashing count.
 */
public class KnownNewest extends Measured {
    @Benchmark
    public long tollgateTrack(TollgateKnown peer, Cursor at) {
        return peer.gate.track(peer.alice, at.next(peer.newest), peer.now);
    }

    @Benchmark
    public Boolean caffeine(CaffeineKnown peer, Cursor at) {
        return peer.cache.getIfPresent(at.next(peer.newest));
    }
}
