package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.explain.pressure.Trend.Growth;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.DiskUse;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Predicts when the broker begins to refuse new state, for its heap or for a disk.
 *
 * <p>For the heap, it extrapolates the state that cannot leave it, and asks {@link Plan} what it
 * would do at that size. For a disk, it extrapolates what producer state needs there, and takes
 * Kafka's own files to keep their size. So the forecast has no thresholds of its own.
 *
 * @param growths the expected growth of each kind of state in the heap. For packed entries, it is
 *     that of the store's index
 * @param diskGrowths the expected growth of {@link DiskUse#neededBytes}, by the disk's directory
 */
public record Projection(Plan plan, Map<Kind, Growth> growths, Map<String, Growth> diskGrowths) {
    private static final long HORIZON_MS = 14 * 86_400_000L;

    /**
     * The prediction that refusals will begin in {@code inMs} milliseconds.
     *
     * @param kind the kind of state that grows most
     * @param bytesPerMs the growth rate of that kind
     * @param gauge the present gauge of the heap or the disk that fills up
     */
    public record Forecast(long inMs, Kind kind, double bytesPerMs, Gauge gauge) {}

    /** Returns when refusals begin. The result is empty if growth brings none within two weeks. */
    public Optional<Forecast> refusals() {
        Stream<Forecast> forDisks = plan.disksInUse().stream().flatMap(disk -> forDisk(disk).stream());
        return Stream.concat(forDisks, forHeap().stream()).min(Comparator.comparingLong(Forecast::inMs));
    }

    private Optional<Forecast> forDisk(DiskUse disk) {
        Growth growth = diskGrowths.get(disk.directory());
        if (growth == null || growth.within(HORIZON_MS) <= disk.roomBytes()) {
            return Optional.empty();
        }
        long inMs = (long) (disk.roomBytes() / growth.perMs());
        return Optional.of(new Forecast(inMs, Kind.PACKED, growth.perMs(), Gauge.of(disk)));
    }

    private Optional<Forecast> forHeap() {
        Kind fastest = growths.keySet().stream()
                .max(Comparator.comparingDouble(kind -> growths.get(kind).within(HORIZON_MS)))
                .orElseThrow();
        if (growths.get(fastest).within(HORIZON_MS) == 0 || !refusesAt(HORIZON_MS)) {
            return Optional.empty();
        }
        long beforeMs = 0;
        long atMs = refusesAt(0) ? 0 : HORIZON_MS;
        // Binary search, to a precision of one second or one per cent.
        while (atMs - beforeMs > Math.max(1_000, atMs / 100)) {
            long middleMs = (beforeMs + atMs) / 2;
            if (refusesAt(middleMs)) {
                atMs = middleMs;
            } else {
                beforeMs = middleMs;
            }
        }
        return Optional.of(new Forecast(atMs, fastest, growths.get(fastest).perMs(), Gauge.ofHeap(plan)));
    }

    private boolean refusesAt(long ms) {
        UsageSnapshot now = plan.usage();
        Amounts afterFailover = Amounts.from(
                kind -> growths.containsKey(kind) ? now.afterFailover().of(kind) + growthOf(kind, ms) : 0);
        Amounts current = Amounts.from(kind -> (long) (afterFailover.of(kind) * currentFraction(kind)));
        UsageSnapshot later = now.with(current, afterFailover, now.indexBytes() + growthOf(Kind.PACKED, ms));
        return !Plan.of(plan.policy(), later).kindsLimitedForHeap().isEmpty();
    }

    private long growthOf(Kind kind, long ms) {
        return (long) growths.get(kind).within(ms);
    }

    private double currentFraction(Kind kind) {
        long afterFailover = plan.usage().afterFailover().of(kind);
        return afterFailover == 0 ? 1 : (double) plan.usage().current().of(kind) / afterFailover;
    }
}
