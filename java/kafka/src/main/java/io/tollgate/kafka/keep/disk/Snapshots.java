package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.snapshot.Selection;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.SnapshotShares;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLog.Stage;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the producer snapshots of logs that have packed entries, or more entries than a broker
 * without the agent could load. {@code SnapshotLoads} reads them again.
 *
 * <p>Within the {@link StockLimit}, a snapshot is <i>whole</i>: it is the file that Kafka would
 * write. Beyond that limit it may be <i>split</i>: Kafka's file gets as many entries as {@link
 * SnapshotShares} <i>grants</i>, and a <i>packed file</i> of the agent gets all that have
 * no open transaction. Kafka calls this class with the log's lock, unless the log is still loading.
 */
public final class Snapshots {
    /**
     * The fraction of its grant below which a shutdown writes a split snapshot again, with more
     * entries in Kafka's file. A new snapshot of a large log has about nine tenths of its grant.
     */
    private static final double MIN_GRANT_USED = 0.75;

    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StockLimit stockLimit;
    private final SnapshotShares shares;
    private final Disks disks;
    private final DiskSpace space;
    private final KeepListener listener;
    /** The lock that lets only one loading thread at a time write to a nearly full disk. */
    private final Object fullDiskLock = new Object();

    /** Whether {@link Disks#setPackedFlag} was called. Only the background thread uses it. */
    private boolean isFlagged;

    public Snapshots(HeapState heap, KeepListener listener, Disks disks, DiskSpace space) {
        this.listener = listener;
        this.jvm = heap.jvm();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.stockLimit = heap.stockLimit();
        this.shares = heap.shares();
        this.disks = disks;
        this.space = space;
    }

    /**
     * Notes that shutdown begins. The present size of producer state decides about the last
     * snapshots of all logs.
     */
    public void stop() {
        logs.open().forEach(TrackedLog::count);
        stockLimit.stop();
        shares.update(logs.all());
    }

    /** Whether the log has packed entries, or may get some under the current settings. */
    public boolean mayBePacked(TrackedLog log) {
        return shares.mayBePacked(log);
    }

    public void tick(Policy policy) {
        // Below the budget no snapshot is split, so the logs need no fair shares.
        shares.update(usage.isBelowBudget(policy.limits()) ? List.of() : logs.all());
        if (!isFlagged) {
            flagDisks();
        }
    }

    public void sweep() {
        flagDisks();
    }

    private void flagDisks() {
        if (usage.packedEntries() > 0) {
            isFlagged = true;
            disks.setPackedFlag();
        }
    }

    /**
     * Writes a log's snapshot, unless Kafka's own code can do that.
     *
     * @param sync whether to sync the files now. If false, {@link Disks#flush} must follow
     * @return false if Kafka is to write the snapshot
     * @throws IOException if the entries cannot be saved. Kafka treats that as its own error, and
     *     fails the log directory
     */
    public boolean write(TrackedLog log, Path file, boolean sync) throws IOException {
        ProducerState state = log.state();
        ProducerMap<?> producers = state.producers();
        Stage stage = log.stage();
        log.count();
        long maxEntries = stage == Stage.LOADING ? grantInLoad(log) : shares.grant(log);
        boolean isLost = log.folder().isLostAt(state.endOffset());
        if (producers.packedCount() == 0 && maxEntries >= producers.size() && !isLost) {
            return false;
        }
        if (stage == Stage.OPEN) {
            save(log, log.folder(), file, maxEntries, sync);
            if (sync) {
                disks.cleanLater(log);
            }
        } else if (stage == Stage.CLOSED) {
            // Sync now, because nobody will flush a closed log.
            save(log, new PackedFolder(state::directory), file, maxEntries, true);
        } else if (space.isShort(file.getParent())) {
            // Each load frees its old files, so one after the other they may all find enough space.
            synchronized (fullDiskLock) {
                writeInLoad(log, file, maxEntries);
            }
        } else {
            writeInLoad(log, file, maxEntries);
        }
        return true;
    }

    /**
     * Writes a snapshot of a log that is loading, and deletes the packed files that are no longer
     * needed. A recovery writes a snapshot for each segment. No background thread cleans the files
     * of a log that is not open yet, so this thread must.
     *
     * <p>Kafka's recovery answers an IOException by deleting segments. So if the entries cannot be
     * saved, the snapshot stays empty. Kafka takes that for corrupt, and replays from an older one.
     */
    private void writeInLoad(TrackedLog log, Path file, long maxEntries) throws IOException {
        // A recovery drops this state next, and a failure at its last entry would go with it.
        log.state().producers().requireNoFailure();
        disks.cleanNow(log);
        try {
            save(log, log.folder(), file, maxEntries, true);
        } catch (IOException e) {
            PackedFolder.leaveEmpty(file);
            listener.diskFailed(DiskTrouble.EMPTY_SNAPSHOT, file, e);
        }
        disks.cleanNow(log);
    }

    /**
     * Saves all entries of a log, with at most {@code maxEntries} in Kafka's file. If the packed
     * file cannot be written, Kafka's file gets them all. If they do not fit there either, it gets
     * only a few, unless the log is loading.
     */
    private void save(TrackedLog log, PackedFolder folder, Path file, long maxEntries, boolean sync)
            throws IOException {
        if (folder.isLostAt(log.state().endOffset())) {
            // Kafka has replayed the log up to a snapshot whose packed file is lost.
            replaceLatest(log, maxEntries);
            return;
        }
        ImmutableEntries entries = log.state().producers().freeze();
        if (maxEntries >= entries.count()) {
            folder.writeWhole(file, entries, sync);
            return;
        }
        Selection selection = select(log, entries, maxEntries);
        try {
            Closeable claim = space.claimForSnapshot(log, selection.bytesOnDisk());
            try (claim) {
                folder.write(file, selection, (int) jvm.secret(), sync);
            }
        } catch (IOException | RuntimeException failure) {
            if (log.hasFailed()) {
                // Any other snapshot would have to read the same store.
                throw failure;
            }
            saveInKafkasFile(log, folder, file, entries, failure, sync);
        }
    }

    private void saveInKafkasFile(
            TrackedLog log, PackedFolder folder, Path file, ImmutableEntries entries, Exception cause, boolean sync)
            throws IOException {
        try {
            Closeable claim = space.claimForSnapshot(log, SplitSnapshot.bytesFor(entries.count()));
            try (claim) {
                folder.writeWhole(file, entries, sync);
            }
            listener.diskFailed(DiskTrouble.WHOLE_SNAPSHOT, file, cause);
        } catch (IOException e) {
            if (log.isLoading()) {
                throw e;
            }
            long maxEntries = Math.min(shares.grantInLoad(), space.maxEntriesInLoad(log));
            folder.writeWithoutFile(file, select(log, entries, maxEntries), (int) jvm.secret(), sync);
            listener.diskFailed(DiskTrouble.PARTIAL_SNAPSHOT, file, cause);
        }
    }

    private Selection select(TrackedLog log, ImmutableEntries entries, long maxEntries) {
        return new Selection(entries, maxEntries, log.times().writtenMs(jvm.wallMs()));
    }

    /**
     * Returns how many entries the snapshot of a loading log may have. A recovery writes a new
     * snapshot for each segment, and Kafka deletes segments if those do not fit on the disk. So the
     * grant shrinks on a nearly full disk. That does not apply to a broker that has never packed
     * entries, which writes what a stock broker would.
     */
    private long grantInLoad(TrackedLog log) {
        boolean packs = disks.hasPacked() || usage.packedEntries() > 0;
        boolean isWithinLimit = !stockLimit.isExceededInLoad();
        if (!packs || isWithinLimit && space.fitsWholeInLoad(log)) {
            return Long.MAX_VALUE;
        }
        long granted = Math.min(shares.grantInLoad(), space.maxEntriesInLoad(log));
        return Math.max(granted, log.state().openTransactions());
    }

    /**
     * Rewrites a log's latest snapshot if it lacks its packed file, or no longer suits the log's
     * grant. Call it before Kafka closes the log.
     *
     * <p>Kafka takes no new snapshot of a log without new writes, so the latest one may be from the
     * other side of the stock limit. If it has too few entries, a broker without the agent loses
     * more than it must. If it has too many, that broker runs out of memory.
     */
    public void closing(TrackedLog log) {
        // A log without entries has nothing to add. It must keep its link, which tells the next
        // startup whether a stock broker would be empty (ProducerMap.isEmpty).
        if (!log.isOpen() || log.state().producers().size() == 0) {
            return;
        }
        log.withLock(() -> {
            long maxEntries = shares.grant(log);
            if (!isLatestSuited(log, maxEntries)) {
                replaceLatest(log, maxEntries);
            }
        });
    }

    /** Writes the snapshot at a log's end again. If that fails, the old one stays. */
    private void replaceLatest(TrackedLog log, long maxEntries) {
        ProducerState state = log.state();
        ImmutableEntries entries = state.producers().freeze();
        try {
            if (maxEntries >= entries.count()) {
                // A stock broker would have needed this space too, so the file claims no headroom.
                log.folder().replaceWithWhole(state.endOffset(), entries);
                return;
            }
            Selection selection = select(log, entries, maxEntries);
            // A snapshot that lacks its file is as urgent as a new one.
            Closeable claim = log.folder().isLostAt(state.endOffset())
                    ? space.claimForSnapshot(log, selection.bytesOnDisk())
                    : space.claim(state.directory(), selection.bytesOnDisk());
            try (claim) {
                log.folder().replace(state.endOffset(), selection, (int) jvm.secret());
            }
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNADJUSTED, state.directory(), e);
        }
    }

    private boolean isLatestSuited(TrackedLog log, long maxEntries) {
        ProducerState state = log.state();
        if (log.folder().isEmptyAt(state.endOffset()) || log.folder().isLostAt(state.endOffset())) {
            return false;
        }
        boolean mayBeUnsuited = log.folder().mayHaveFiles() || maxEntries < Long.MAX_VALUE;
        try {
            return !mayBeUnsuited || isSuited(log.folder().snapshotAt(state.endOffset()), state, maxEntries);
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNADJUSTED, state.directory(), e);
            return true;
        }
    }

    private boolean isSuited(SplitSnapshot snapshot, ProducerState state, long maxEntries) {
        if (snapshot == null) {
            return true;
        }
        long inSnapshot = snapshot.entriesInSnapshot() - (snapshot.isSplit() ? 1 : 0);
        boolean couldHaveMore = maxEntries >= state.producers().size() || inSnapshot < MIN_GRANT_USED * maxEntries;
        boolean isTooSmall = couldHaveMore && snapshot.needsFile(jvm.wallMs(), state.expirationMs());
        return !isTooSmall && inSnapshot <= maxEntries;
    }
}
