package io.tollgate;

import java.util.Arrays;
import java.util.List;

/** Turns the arrays that {@link NativeEngine} fills into the types of the API. Not API. */
final class NativeAnswers {
    private NativeAnswers() {}

    static TollgateStats stats(NativeEngine engine, long handle, Principal principal, long nowMs) {
        long[] counts = new long[NativeEngine.STATS_COUNTS];
        double[] gauges = new double[NativeEngine.STATS_GAUGES];
        engine.stats(handle, principal, principal.handle(), nowMs, counts, gauges);
        return stats(counts, gauges);
    }

    static TollgateTotals totals(NativeEngine engine, long handle, long nowMs) {
        long[] counts = new long[NativeEngine.TOTALS_COUNTS];
        double[] gauges = new double[NativeEngine.STATS_GAUGES];
        engine.totals(handle, nowMs, counts, gauges);
        return new TollgateTotals(stats(counts, gauges), counts[8], counts[9], counts[10], counts[11], counts[12]);
    }

    private static TollgateStats stats(long[] counts, double[] gauges) {
        return new TollgateStats(
                counts[0], counts[1], counts[2], counts[3], counts[4], counts[5], counts[6], counts[7], gauges[0],
                gauges[1], gauges[2], gauges[3], gauges[4]);
    }

    static List<SourceCount> sources(NativeEngine engine, long handle, Principal principal, long nowMs) {
        long[] sources = new long[NativeEngine.MAX_SOURCES];
        double[] newPids = new double[NativeEngine.MAX_SOURCES];
        int count = engine.sources(handle, principal, principal.handle(), nowMs, sources, newPids);
        SourceCount[] all = new SourceCount[count];
        Arrays.setAll(all, i -> new SourceCount(sources[i], newPids[i]));
        return List.of(all);
    }
}
