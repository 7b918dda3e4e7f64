package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.heap.policy.Amounts;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Projection;
import io.tollgate.kafka.heap.policy.Projection.Forecast;
import io.tollgate.kafka.heap.policy.Trend;
import io.tollgate.kafka.heap.policy.Trend.Rise;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Works out when the next step begins, for JMX and the log. Nothing is decided by that.
 *
 * <p>It tries slices of time from one sample to two hours, and the earliest result counts. Short
 * slices see a fast flood at once, and long ones see a slow leak or an hourly job.
 */
public final class Forecaster {
    /** A pace is taken to go on for at most so many times as long as it was seen. */
    private static final int REACH = 32;

    private static final int REFUSING = 2;
    private static final Forecast NONE = new Forecast(0, -1, null, 0);
    private static final Forecast UNDER_WAY = new Forecast(REFUSING, 0, null, 0);

    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Situation situation;
    private final StepReporter steps;

    // Only for the thread that ticks:
    /** In bytes, but all entries are counted by their number under {@link Kind#PACKED}. */
    private final Map<Kind, Trend> trends = new EnumMap<>(Kind.class);

    private final ForecastLog log;
    private long nextSampleMs;

    private volatile Forecast latest = NONE;

    public Forecaster(Brokers brokers, TrackedLogs logs, Usage usage, Situation situation, StepReporter steps) {
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.situation = situation;
        this.steps = steps;
        this.log = new ForecastLog(situation);
    }

    public void tick(Plan plan, long nowMs) {
        if (!plan.policy().isOn()) {
            trends.clear();
            latest = NONE;
            return;
        }
        if (trends.isEmpty() && !begin(nowMs) || nowMs < nextSampleMs) {
            return;
        }
        sample(plan.census().expected(), nowMs);
        int underWay = (int) steps.highest();
        if (underWay >= REFUSING) {
            latest = UNDER_WAY;
            return;
        }
        Optional<Forecast> next = earliest(plan, underWay);
        latest = next.orElse(NONE);
        next.ifPresent(forecast -> log.report(forecast, plan.policy(), usage.all(), nowMs));
    }

    /** Only when the broker serves, because a long recovery looks like a flood. */
    private boolean begin(long nowMs) {
        if (logs.open().stream().allMatch(one -> brokers.leaderEpoch(one.state()) == HeapAdapter.NO_LEADER)) {
            return false;
        }
        for (Kind kind : List.of(Kind.PACKED, Kind.TRANSACTIONS, Kind.TRANSACTIONAL_IDS)) {
            trends.put(kind, new Trend());
        }
        nextSampleMs = nowMs;
        return true;
    }

    /** If the thread comes late, the samples that it has missed are all alike. */
    private void sample(Amounts expected, long nowMs) {
        long due = 1 + (nowMs - nextSampleMs) / Trend.SAMPLE_MS;
        nextSampleMs += due * Trend.SAMPLE_MS;
        trends.forEach((kind, trend) -> {
            long amount = kind == Kind.PACKED ? usage.packedEntries() + unpackedEntries(expected) : expected.of(kind);
            for (long i = 0; i < Math.min(due, Trend.SAMPLES); i++) {
                trend.add(amount);
            }
        });
    }

    private static long unpackedEntries(Amounts state) {
        return state.of(Kind.UNPACKED) / Limits.ENTRY_BYTES;
    }

    private Optional<Forecast> earliest(Plan plan, int underWay) {
        Optional<Forecast> earliest = Optional.empty();
        for (int slice = 1; slice <= Trend.LONGEST_SLICE; slice *= 2) {
            long reachMs = REACH * Trend.SLICES * slice * Trend.SAMPLE_MS;
            long horizonMs = Math.min(reachMs, earliest.map(Forecast::inMs).orElse(reachMs));
            Optional<Forecast> found = project(plan, slice).nextStep(underWay, horizonMs);
            earliest = found.isPresent() ? found : earliest;
        }
        return earliest;
    }

    private Projection project(Plan plan, int slice) {
        // Nobody knows the size of these entries before some are packed. Until then they are few.
        long bytesPerEntry = usage.packedEntries() == 0 ? 0 : usage.bytesPerEntry();
        Map<Kind, Rise> rises = new EnumMap<>(Kind.class);
        trends.forEach((kind, trend) -> rises.put(
                kind,
                kind == Kind.PACKED
                        ? trend.rise(slice, entryExpirationMs()).times(bytesPerEntry)
                        : trend.rise(slice, plan.policy().windowMs(kind))));
        return new Projection(
                plan,
                rises,
                unpackedEntries(plan.census().held()) * bytesPerEntry,
                situation.recentEntries() * bytesPerEntry);
    }

    /** All logs have the same. */
    private long entryExpirationMs() {
        return logs.open().stream()
                .findAny()
                .map(one -> one.state().expirationMs())
                .orElse(0L);
    }

    /** 1 or 2, or 0 if none is in sight. */
    public long nextStep() {
        return latest.step();
    }

    /** -1 if none is in sight, and 0 while the broker refuses. */
    public long nextStepInSeconds() {
        return Math.floorDiv(latest.inMs(), 1_000L);
    }
}
