package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.Size;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells what a clean stop and a start without the agent would forget: for how long the youngest of
 * those producers has been idle. In doubt it says less.
 */
public final class RemovalEstimate {
    public static final long FORGETS_NOBODY = -1;

    /** An estimate walks a log's unpacked entries with its lock, so a large log gets fewer. */
    private static final int ENTRIES_PER_PAUSE_MS = 10;

    /** Its idle time does not grow, because a leak may push out younger entries meanwhile. */
    private record Estimate(long idleMs, long dueMs) {}

    private final Planner planner;
    private final TrackedLogs logs;
    private final SnapshotShares shares;
    private final Snapshots snapshots;

    /** Only for the thread that ticks. */
    private Map<TrackedLog, Estimate> estimates = Map.of();

    /** 0 until an estimate has been made since the state outgrew the budget. */
    private volatile long idleMs;

    public RemovalEstimate(Planner planner, TrackedLogs logs, SnapshotShares shares, Snapshots snapshots) {
        this.planner = planner;
        this.logs = logs;
        this.shares = shares;
        this.snapshots = snapshots;
    }

    /** Call it after the logs' idle clocks have got a mark. */
    public void update(long nowMs) {
        Map<TrackedLog, Estimate> next = new HashMap<>();
        long minMs = Long.MAX_VALUE;
        Map<TrackedLog, Long> limits = snapshots.keepsAll()
                ? Map.of()
                : shares.minEntriesAtStop(logs.open(), snapshots.maySplitUnpacked(Phase.RUNNING));
        for (Map.Entry<TrackedLog, Long> one : limits.entrySet()) {
            TrackedLog log = one.getKey();
            Estimate estimate = estimate(log, one.getValue(), nowMs);
            next.put(log, estimate);
            minMs = Math.min(minMs, estimate.idleMs);
        }
        estimates = next;
        if (minMs != Long.MAX_VALUE) {
            idleMs = minMs;
        } else {
            boolean isKnown = !snapshots.keepsAll() && logs.all().stream().noneMatch(TrackedLog::isLoading);
            idleMs = isKnown ? FORGETS_NOBODY : 0;
        }
    }

    private Estimate estimate(TrackedLog log, long maxEntries, long nowMs) {
        Estimate before = estimates.get(log);
        if (before != null && nowMs < before.dueMs) {
            return before;
        }
        Size size = log.size();
        List<PackedEntry> youngest = log.leftOut().youngest(Math.max(0, maxEntries - size.openTransactions()));
        long minMs = youngest.stream().mapToLong(log::idleMs).min().orElse(Long.MAX_VALUE);
        return new Estimate(minMs, nowMs + size.unpackedEntries() / ENTRIES_PER_PAUSE_MS);
    }

    public long idleMs() {
        if (snapshots.keepsAll()) {
            return FORGETS_NOBODY;
        }
        // Without a budget, no clock runs.
        return planner.policy().isOn() ? idleMs : 0;
    }
}
