package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.broker.EndedTransactions;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import java.util.NavigableMap;

/**
 * Merges {@linkplain EndedTransactions ended transactions} when the heap has no space for them.
 *
 * <p>A merge can delay consumers. So within the {@link StockLimit}, the ended transactions of all
 * logs may take the heap between the budget and the limit on unpacked state, normally 25 %.
 */
public final class Merger {
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StockLimit stockLimit;

    public Merger(HeapState heap) {
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.stockLimit = heap.stockLimit();
    }

    /**
     * Handles a log that keeps more than {@link EndedTransactions#MAX} ended transactions. The
     * caller holds the log's lock, unless the log is still loading.
     */
    public void hasTooMany(TrackedLog log, NavigableMap<Long, ?> ended) {
        Policy policy = planner.latest(log.phase()).policy();
        if (!policy.allows(Capability.PACK)) {
            return;
        }
        logs.touch(log);
        log.ended().watch(ended);
        log.count();
        if (!haveSpace(policy)) {
            merge(log);
        }
    }

    /**
     * Merges in the logs where no further transaction has ended since the space ran out. The caller
     * holds no log's lock.
     */
    public void tick(Policy policy) {
        if (usage.endedTransactions() == 0 || !policy.allows(Capability.PACK) || haveSpace(policy)) {
            return;
        }
        for (TrackedLog log : logs.open()) {
            if (log.ended().excess() > 0) {
                log.withLock(() -> merge(log));
            }
        }
    }

    private boolean haveSpace(Policy policy) {
        long spareBytes = policy.maxUnpackedBytes() - policy.limits().budget();
        return usage.endedTransactions() * EndedTransactions.BYTES <= spareBytes && !stockLimit.isExceeded();
    }

    private static void merge(TrackedLog log) {
        log.ended().merge();
        log.count();
    }
}
