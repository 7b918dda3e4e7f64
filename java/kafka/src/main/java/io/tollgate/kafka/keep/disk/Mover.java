package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.SizeLimit;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.store.run.EntryStore;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Moves packed entries into their logs' {@link EntryStore}s when they exceed their limit in the
 * {@link Plan}. It does so only beyond the {@link StockLimit}.
 *
 * <p>The background thread normally does that. If it falls behind, or cannot reach a log that is
 * still loading, the thread that adds the entries <i>assists</i>: it moves entries of its own log.
 *
 * <p>If a disk takes no entries, they stay in the heap, and leaders refuse the heaviest clients
 * that write to it. Followers and loads cannot refuse. So before the heap is full, that log
 * directory fails. The entries of other disks go on moving.
 */
public final class Mover {
    /** The most bytes that are moved before the log's lock is released. That takes a few ms. */
    private static final long MAX_BYTES = 2 << 20;

    /** The bytes below which a log's entries stay, because their index would take as much heap. */
    private static final long MIN_BYTES = 1_024;

    /** No client writes to this log, which may have a directory of its own. */
    private static final String METADATA_TOPIC = "__cluster_metadata";

    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StockLimit stockLimit;
    private final StoreFiles files;
    private final KeepListener listener;

    public Mover(HeapState heap, KeepListener listener, StoreFiles files) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.stockLimit = heap.stockLimit();
        this.files = files;
        this.listener = listener;
    }

    /** Moves entries on the background thread, from the fullest logs. It holds no log's lock. */
    public void tick(Plan plan) {
        SizeLimit limit = plan.packedLimit();
        files.tick(usage.storeBytes() > 0);
        publishState();
        if (!isDue(plan, limit.bytes(), stockLimit.isExceeded())) {
            return;
        }
        // Appends change the sizes, so read each one once.
        List<Map.Entry<TrackedLog, Long>> fullestFirst = logs.open().stream()
                .map(log -> Map.entry(log, log.size().movableBytes()))
                .filter(log -> log.getValue() > Math.min(MIN_BYTES, limit.bytes()))
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .toList();
        for (Map.Entry<TrackedLog, Long> log : fullestFirst) {
            long left = log.getValue();
            while (left > 0 && usage.movable() > limit.target() && move(log.getKey())) {
                left -= MAX_BYTES;
                jvm.pause();
            }
        }
    }

    /**
     * Moves entries of the caller's log, if the packed entries are far above their limit. The
     * caller holds the log's lock, unless the log is still loading.
     */
    public void assist(TrackedLog own) {
        SizeLimit limit = planner.latest(own.phase()).packedLimit();
        if (usage.movable() > limit.assistAbove()) {
            // Small moves are slow. The logs that are below this size fit into the slack together.
            long slack = limit.assistAbove() - limit.bytes();
            assist(own, Math.min(MAX_BYTES, slack / (1 + logs.open().size())));
        }
    }

    /**
     * Moves entries of a log that has just been loaded, if the packed entries are far above their
     * limit. No background thread may be running yet, and thousands of logs may follow.
     */
    public void assistAfterLoad(TrackedLog own) {
        own.withLock(() -> assist(own, 0));
    }

    private void assist(TrackedLog own, long minBytes) {
        Plan plan = planner.current(own.phase());
        long bytes = own.size().movableBytes();
        boolean isBeyondStock = own.isLoading() ? stockLimit.isExceededInLoad() : stockLimit.isExceeded();
        if (bytes > Math.max(minBytes, Math.min(MIN_BYTES, plan.packedLimit().bytes()))
                && isDue(plan, plan.packedLimit().assistAbove(), isBeyondStock)) {
            move(own);
        }
    }

    private boolean isDue(Plan plan, long aboveBytes, boolean isBeyondStock) {
        // Only tests have a limit of 0, with which they move all entries of a small broker.
        boolean mayMove = isBeyondStock || plan.packedLimit().bytes() == 0;
        return plan.policy().allows(Capability.PACK) && usage.movable() > aboveBytes && mayMove;
    }

    /** Moves up to {@link #MAX_BYTES} of a log's entries, and returns whether that has worked. */
    private boolean move(TrackedLog log) {
        boolean isUrgent = isUrgent(log);
        if (log.hasFailed() || !isUrgent && files.hasJustFailed(log)) {
            return false;
        }
        try {
            long entries = files.add(log, MAX_BYTES, isUrgent);
            listener.moved(entries);
            return true;
        } catch (IOException e) {
            if (isUrgent) {
                log.failed(new IOException("neither the heap nor that disk can take more producers (" + e + ")", e));
            }
            return false;
        } finally {
            publishState();
        }
    }

    /**
     * Whether a log's directory must take entries or fail, because the heap cannot hold them. That
     * is so only for a directory that exceeds its equal share of the limit on packed entries. Above
     * the ceiling at least one does, and none pays for the entries of another.
     */
    private boolean isUrgent(TrackedLog log) {
        Plan plan = planner.current(log.phase());
        if (!plan.isAboveCeiling()) {
            return false;
        }
        int directories = Math.max(1, usage.directoriesWithMovable().size());
        return usage.movable(log.state().disk()) > plan.packedLimit().bytes() / directories;
    }

    private void publishState() {
        Set<String> blocked = files.blockedDirectories();
        boolean areAllBlocked = !blocked.isEmpty()
                && logs.open().stream()
                        .filter(log -> !log.state().topic().equals(METADATA_TOPIC))
                        .allMatch(log -> blocked.contains(log.state().disk()));
        if (usage.setStore(stockLimit.isExceeded(), blocked, areAllBlocked)) {
            planner.renew();
        }
    }
}
