package io.tollgate.bench;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.TollgateStats;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** An engine with four full layers. */
@State(Scope.Benchmark)
public class TollgateKnown {
    @Param({"1000", "250000"})
    public int perLayer;

    long[] newest;
    Tollgate gate;
    Principal alice;
    long now;

    private TollgateStats before;

    @Setup
    public void fill() {
        newest = Ids.shuffled(0, perLayer);
        // The quota only sets the size of the layers: `remember` charges nothing.
        gate = Tollgate.create(TollgateConfig.builder()
                .seed(42)
                .layers(Ids.LAYERS)
                .falsePositiveRate(Ids.FALSE_POSITIVE_RATE)
                .defaultQuota((double) perLayer * Ids.LAYERS, 1.0)
                .build());
        alice = gate.intern("alice", 0);
        for (int layer = Ids.LAYERS - 1; layer >= 0; layer--) {
            now = (Ids.LAYERS - 1 - layer) * 3_600_000L / Ids.LAYERS;
            for (long id = Ids.first(layer, perLayer); id < Ids.first(layer + 1, perLayer); id++) {
                gate.remember(alice, id, now);
            }
        }
        Ids.check("Tollgate", newest, id -> gate.contains(alice, id, now));
        before = gate.stats(alice, now);
        if (before.layers() != Ids.LAYERS) {
            throw new IllegalStateException("Tollgate has " + before.layers() + " layers");
        }
    }

    /** All calls must have found their id in the newest layer. */
    @TearDown
    public void check() {
        TollgateStats after = gate.stats(alice, now);
        boolean changed = after.admitted() != 0 || after.throttled() != 0 || after.reRecorded() != before.reRecorded();
        if (changed || after.known() == before.known()) {
            throw new IllegalStateException("not all were Known in the newest layer: " + before + ", then " + after);
        }
        gate.close();
    }
}
