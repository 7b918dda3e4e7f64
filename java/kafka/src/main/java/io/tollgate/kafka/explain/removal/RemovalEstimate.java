package io.tollgate.kafka.explain.removal;

import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.keep.state.SnapshotShares;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates what removing the agent would cost. After a clean shutdown, a broker without the agent
 * loads only the entries that fit into Kafka's own snapshots, and loses the others.
 *
 * <p>The estimate is a time: all those lost entries have been idle for at least that long. A long
 * time means that a duplicate is unlikely. JMX shows it as {@code RemovalIdleSeconds}.
 */
public final class RemovalEstimate {
    public static final long FORGETS_NOBODY = -1;

    /**
     * The divisor for the pause between two estimates for a log: {@code pauseMs = unpackedEntries /
     * 10}. An estimate visits those entries under the log's lock, so a large log gets fewer
     * estimates.
     */
    private static final int ENTRIES_PER_PAUSE_MS = 10;

    /** The estimate for one log, and the time when it must be renewed. */
    private record Estimate(long idleMs, long dueMs) {}

    private final Planner planner;
    private final TrackedLogs logs;
    private final SnapshotShares shares;

    /**
     * The latest estimate for each log that would lose entries. Only the background thread uses it.
     */
    private Map<TrackedLog, Estimate> estimates = Map.of();

    /**
     * The lowest estimate of all logs in milliseconds. It is {@link #FORGETS_NOBODY} if no entry
     * would be lost, and 0 while no estimate is available.
     */
    private volatile long idleMs;

    public RemovalEstimate(HeapState heap) {
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.shares = heap.shares();
    }

    /**
     * Renews the estimate, from a new one for each log whose pause is over. Call it after the idle
     * times of the logs' entries were updated.
     */
    public void update(long nowMs) {
        Map<TrackedLog, Estimate> next = new HashMap<>();
        long minMs = Long.MAX_VALUE;
        for (TrackedLog log : shares.keepsAll() ? List.<TrackedLog>of() : logs.open()) {
            long keptEntries = shares.grant(log);
            if (keptEntries < log.entries()) {
                Estimate estimate = estimate(log, keptEntries, nowMs);
                next.put(log, estimate);
                minMs = Math.min(minMs, estimate.idleMs);
            }
        }
        estimates = next;
        if (minMs != Long.MAX_VALUE) {
            idleMs = minMs;
        } else {
            boolean isKnown = !shares.keepsAll() && logs.all().stream().noneMatch(TrackedLog::isLoading);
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
        long minMs = youngest.stream().mapToLong(log.times()::idleMs).min().orElse(Long.MAX_VALUE);
        return new Estimate(minMs, nowMs + size.unpackedEntries() / ENTRIES_PER_PAUSE_MS);
    }

    public long idleMs() {
        if (shares.keepsAll()) {
            return FORGETS_NOBODY;
        }
        // No write times are sampled while the budget is off.
        return planner.policy().isOn() ? idleMs : 0;
    }
}
