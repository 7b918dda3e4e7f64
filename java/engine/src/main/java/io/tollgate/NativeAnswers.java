package io.tollgate;

import java.util.Arrays;
import java.util.List;

/**
 * Turns the arrays and codes of {@link NativeEngine} into the types of the API. Not API.
 *
 * <p>The caller keeps the owner of the handle reachable, as {@link NativeObject} says.
 */
final class NativeAnswers {
    private NativeAnswers() {}

    static TollgateStats stats(long handle, Principal principal, long nowMs) {
        long[] counts = new long[NativeEngine.STATS_COUNTS];
        double[] gauges = new double[NativeEngine.STATS_GAUGES];
        NativeEngine.stats(handle, principal, principal.handle(), nowMs, counts, gauges);
        return stats(counts, gauges);
    }

    static TollgateTotals totals(long handle, long nowMs) {
        long[] counts = new long[NativeEngine.TOTALS_COUNTS];
        double[] gauges = new double[NativeEngine.STATS_GAUGES];
        NativeEngine.totals(handle, nowMs, counts, gauges);
        return new TollgateTotals(stats(counts, gauges), counts[8], counts[9], counts[10], counts[11], counts[12]);
    }

    private static TollgateStats stats(long[] counts, double[] gauges) {
        return new TollgateStats(
                counts[0], counts[1], counts[2], counts[3], counts[4], counts[5], counts[6], counts[7], gauges[0],
                gauges[1], gauges[2], gauges[3], gauges[4]);
    }

    static List<SourceCount> sources(long handle, Principal principal, long nowMs) {
        long[] sources = new long[NativeEngine.MAX_SOURCES];
        double[] newPids = new double[NativeEngine.MAX_SOURCES];
        int count = NativeEngine.sources(handle, principal, principal.handle(), nowMs, sources, newPids);
        SourceCount[] all = new SourceCount[count];
        Arrays.setAll(all, i -> new SourceCount(sources[i], newPids[i]));
        return List.of(all);
    }

    /** @param counts what a restore has filled in */
    static Restored restored(Tollgate engine, long[] counts) {
        return new Restored(engine, counts[0], counts[1], counts[2], counts[3], counts[4]);
    }

    /** Nobody waits because of an internal error. */
    static long waitMs(long answer) {
        return answer == NativeEngine.FAULT ? 0 : answer;
    }
}
