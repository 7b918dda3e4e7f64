package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.explain.pressure.Projection.Forecast;
import io.tollgate.kafka.explain.pressure.Trend.Growth;
import io.tollgate.kafka.keep.plan.DiskUse;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.TrackedLogs;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Predicts when the broker begins to refuse new producers. The forecast is only for JMX and the
 * log, and decides nothing.
 *
 * <p>In its first hours, a nightly job looks just like a flood. So while producer state is far from
 * its limit, only growth that comes day after day counts. Near the limit, any growth counts.
 */
public final class Forecaster {
    /** The {@link Gauge} from which the heap or a disk counts as near its limit, in per cent. */
    private static final int NEAR_PERCENT = 67;
    /**
     * The warm-up time after startup, in milliseconds. Daily growth rates ignore it, because state
     * also grows while replicas catch up and the coordinator gets its partitions back.
     */
    private static final long STARTUP_MS = 30 * 60_000;

    private static final Forecast NONE = new Forecast(-1, null, 0, null);
    private static final Forecast UNDER_WAY = new Forecast(0, null, 0, null);

    private final Brokers brokers;
    private final TrackedLogs logs;
    private final StepReporter steps;

    // Only the background thread uses these four fields.
    private final Map<Kind, Trend> trends = new EnumMap<>(Kind.class);

    /** The history of each disk that producer state uses, by its directory. */
    private final Map<String, Trend> diskTrends = new HashMap<>();

    private final ForecastLog log;
    private long nextSampleMs;

    private volatile Forecast latest = NONE;

    public Forecaster(HeapState heap, HeapDiagnostics diagnostics, StepReporter steps) {
        this.brokers = heap.brokers();
        this.logs = heap.logs();
        this.steps = steps;
        this.log = new ForecastLog(diagnostics);
    }

    /** Updates the forecast, from the plan of {@link Planner#outlook}. */
    public void tick(Plan plan, long nowMs) {
        if (!plan.policy().isOn()) {
            trends.clear();
            diskTrends.clear();
            latest = NONE;
            return;
        }
        if (trends.isEmpty() && !begin(nowMs)) {
            return;
        }
        if (nowMs >= nextSampleMs) {
            sample(plan.usage(), nowMs);
        }
        if (steps.highest() > 0) {
            latest = UNDER_WAY;
            return;
        }
        Optional<Forecast> next = project(plan).refusals();
        latest = next.orElse(NONE);
        next.ifPresent(forecast -> log.report(forecast, plan, nowMs));
    }

    /**
     * Starts to record the history of the state, and returns true, once any partition has a leader.
     * Before that, a long recovery would look like a flood.
     */
    private boolean begin(long nowMs) {
        if (logs.open().stream().allMatch(one -> brokers.leaderEpoch(one.state()) == HeapAdapter.NO_LEADER)) {
            return false;
        }
        for (Kind kind : List.of(Kind.PACKED, Kind.TRANSACTIONS, Kind.TRANSACTIONAL_IDS)) {
            trends.put(kind, new Trend(STARTUP_MS));
        }
        nextSampleMs = nowMs;
        return true;
    }

    /**
     * Adds the amounts that cannot leave the heap, and those on the disks, to their histories. If
     * the background thread is late, each sample that it has missed gets the same amounts.
     */
    private void sample(UsageSnapshot usage, long nowMs) {
        long due = 1 + (nowMs - nextSampleMs) / Trend.SAMPLE_MS;
        nextSampleMs += due * Trend.SAMPLE_MS;
        trends.forEach((kind, trend) -> trend.add(
                kind == Kind.PACKED ? usage.indexBytes() : usage.afterFailover().of(kind), due));
        List<DiskUse> disks = usage.store().disks();
        diskTrends.keySet().retainAll(disks.stream().map(DiskUse::directory).toList());
        for (DiskUse disk : disks) {
            diskTrends
                    .computeIfAbsent(disk.directory(), directory -> new Trend(STARTUP_MS))
                    .add(disk.neededBytes(), due);
        }
    }

    private Projection project(Plan plan) {
        long heapPercent = Gauge.ofHeap(plan).percent();
        Map<Kind, Growth> growths = new EnumMap<>(Kind.class);
        trends.forEach((kind, trend) ->
                growths.put(kind, growthOf(trend, heapPercent, plan.policy().lifetimeMs(kind))));
        Map<String, Growth> diskGrowths = new HashMap<>();
        for (DiskUse disk : plan.usage().store().disks()) {
            Trend trend = diskTrends.get(disk.directory());
            if (trend != null) {
                diskGrowths.put(
                        disk.directory(),
                        growthOf(trend, disk.percent(), plan.policy().lifetimeMs(Kind.PACKED)));
            }
        }
        return new Projection(plan, growths, diskGrowths);
    }

    private static Growth growthOf(Trend trend, long percent, long expirationMs) {
        return percent >= NEAR_PERCENT ? trend.atWorst(expirationMs) : trend.lasting(expirationMs);
    }

    /**
     * Returns the {@code HeapStep} of refusals if they are expected within two weeks, or else 0.
     */
    public long nextStep() {
        return latest == NONE ? 0 : StepReporter.REFUSING;
    }

    /**
     * Returns the seconds until refusals: -1 if none are expected, and 0 while the broker
     * refuses.
     */
    public long nextStepInSeconds() {
        return Math.floorDiv(latest.inMs(), 1_000L);
    }

    /** Returns the seconds until refusals if a full disk is expected to bring them, or else -1. */
    public long fullDiskInSeconds() {
        Forecast forecast = latest;
        return forecast.gauge() != null && forecast.gauge().isOfDisk() ? forecast.inMs() / 1_000 : -1;
    }
}
