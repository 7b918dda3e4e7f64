package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLog.Stage;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.pack.ImmutableEntries;
import io.tollgate.kafka.pack.PackedFolder;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.Selection;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the producer snapshots of logs that have packed entries, or more entries than a broker
 * without the agent could load. {@link SnapshotLoads} reads them again.
 *
 * <p>Such a snapshot is <i>split</i>: Kafka's file gets as many entries as {@link SnapshotShares}
 * <i>grants</i>, and a <i>packed file</i> of the agent gets the others. Kafka calls this class with
 * the log's lock, unless the log is still loading.
 */
public final class Snapshots {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    private final Disks disks;
    private final DiskSpace space;
    /** The lock that lets only one loading thread at a time write to a nearly full disk. */
    private final Object fullDiskLock = new Object();

    /**
     * Whether all producer state fitted into the heap budget unpacked when shutdown began, or null
     * before that. During shutdown the logs close one by one, so their total can no longer be
     * measured.
     */
    private volatile Boolean fittedAtStop;
    /** Whether {@link Disks#setPackedFlag} was called. Only the background thread uses it. */
    private boolean isFlagged;

    public Snapshots(
            Jvm jvm,
            Planner planner,
            TrackedLogs logs,
            Usage usage,
            SnapshotShares shares,
            Disks disks,
            DiskSpace space) {
        this.jvm = jvm;
        this.planner = planner;
        this.logs = logs;
        this.usage = usage;
        this.shares = shares;
        this.disks = disks;
        this.space = space;
    }

    /**
     * Notes that a broker is running. Whether to split a snapshot then depends on the current size
     * of producer state, not on its size at an earlier shutdown.
     */
    public void resume() {
        fittedAtStop = null;
    }

    /**
     * Notes that shutdown begins, and remembers whether producer state fits into the heap budget.
     */
    public void stop() {
        fittedAtStop = fitsUnpacked();
    }

    /** Whether the log has packed entries, or may get some under the current settings. */
    public boolean mayBePacked(TrackedLog log) {
        return planner.policy().allows(Capability.PACK)
                || !log.state().producers().packed().isEmpty();
    }

    /** Whether no entry is packed, and a broker without the agent could load all producer state. */
    private boolean fitsUnpacked() {
        Boolean atStop = fittedAtStop;
        return atStop != null ? atStop : usage.isBelowBudget(shares.limits());
    }

    /** Whether no snapshot needs to be split at present. */
    boolean keepsAll() {
        return usage.packedEntries() == 0 && !maySplitUnpacked(Phase.RUNNING);
    }

    /**
     * Whether a log without packed entries may get a split snapshot, because all logs together are
     * too large.
     */
    boolean maySplitUnpacked(Phase phase) {
        return planner.latest(phase).policy().allows(Capability.PACK) && !fitsUnpacked();
    }

    public void tick(Policy policy) {
        // Below the budget no snapshot is split, so the logs need no fair shares.
        shares.update(usage.isBelowBudget(policy.limits()) ? List.of() : logs.all());
        if (!isFlagged) {
            flagDisks();
        }
    }

    public void sweep() {
        shares.sweep(logs.all());
        flagDisks();
    }

    private void flagDisks() {
        if (usage.packedEntries() > 0) {
            isFlagged = true;
            disks.setPackedFlag();
        }
    }

    /**
     * Returns the maximum number of packed entries that DescribeProducers lists for one partition.
     */
    public int maxListed() {
        return shares.maxListed();
    }

    /**
     * Writes a log's snapshot, unless Kafka's own code can do that.
     *
     * @param sync whether to sync the files now. If false, {@link Disks#flush} must follow
     * @return false if Kafka is to write the snapshot
     * @throws IOException if Kafka's own file cannot be written. Kafka treats that as its own
     *     error: it fails the log directory, or in a recovery it empties a segment
     */
    public boolean write(TrackedLog log, Path file, boolean sync) throws IOException {
        ProducerState state = log.state();
        ProducerMap<?> producers = state.producers();
        Stage stage = log.stage();
        long maxEntries = stage == Stage.LOADING ? grantInLoad(log) : grant(state, Phase.RUNNING);
        if (producers.packed().isEmpty() && maxEntries >= producers.size()) {
            return false;
        }
        if (stage == Stage.OPEN) {
            writeSplit(log, log.folder(), file, maxEntries, sync);
            if (sync) {
                disks.cleanLater(log);
            }
        } else if (stage != Stage.LOADING) {
            // Sync now, because nobody will flush a closed log.
            writeSplit(log, new PackedFolder(state::directory), file, maxEntries, true);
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
     */
    private void writeInLoad(TrackedLog log, Path file, long maxEntries) throws IOException {
        disks.cleanNow(log);
        writeSplit(log, log.folder(), file, maxEntries, true);
        disks.cleanNow(log);
    }

    private void writeSplit(TrackedLog log, PackedFolder folder, Path file, long maxEntries, boolean sync)
            throws IOException {
        ImmutableEntries entries = log.state().producers().freeze();
        Selection selection = new Selection(entries, maxEntries);
        if (selection.leftOut() == 0) {
            // All entries fit, so this is the very file that Kafka would write.
            folder.write(file, selection, 0, sync);
            return;
        }
        try {
            Closeable claim = claim(log, file, selection.bytesOnDisk(), entries);
            try (claim) {
                folder.write(file, selection, (int) jvm.secret(), sync);
            }
        } catch (IOException | RuntimeException failure) {
            writeWithoutFile(log, folder, file, entries, selection, sync, failure);
        }
    }

    /**
     * Reserves disk space for a snapshot's files. At startup and shutdown it leaves more space
     * free, because the snapshots of all other logs follow.
     */
    private Closeable claim(TrackedLog log, Path file, long bytes, ImmutableEntries entries) throws IOException {
        return log.isOpen()
                ? space.claimAtRoll(file.getParent(), bytes, SplitSnapshot.bytesFor(entries.count()))
                : space.claim(file.getParent(), bytes);
    }

    /**
     * Returns how many entries the snapshot of a loading log may have. A recovery writes a new
     * snapshot for each segment, and Kafka deletes segments if those do not fit on the disk. So the
     * grant shrinks on a nearly full disk. That does not apply to a broker that has never packed
     * entries, which writes what a stock broker would.
     */
    private long grantInLoad(TrackedLog log) {
        long granted = grant(log.state(), Phase.LOADING);
        boolean packs = disks.hasPacked() || usage.packedEntries() > 0;
        return packs ? Math.min(granted, space.maxEntriesInLoad(log)) : granted;
    }

    private long grant(ProducerState state, Phase phase) {
        // Logs without packed entries may fit one by one, but not together.
        if (state.producers().packed().isEmpty() && !maySplitUnpacked(phase)) {
            shares.set(state, state.endOffset(), state.producers().size());
            return Long.MAX_VALUE;
        }
        return shares.grant(state, phase == Phase.LOADING && usage.packedEntries() > 0);
    }

    private void writeWithoutFile(
            TrackedLog log,
            PackedFolder folder,
            Path file,
            ImmutableEntries entries,
            Selection selection,
            boolean sync,
            Exception failure)
            throws IOException {
        try {
            Closeable claim = claim(log, file, SplitSnapshot.bytesFor(entries.count()), entries);
            try (claim) {
                folder.writeWhole(file, entries, sync);
            }
            shares.set(log.state(), log.state().endOffset(), entries.count());
            disks.reportWhole(file, failure);
        } catch (IOException diskFull) {
            folder.writeWithoutFile(file, selection, (int) jvm.secret(), sync);
            disks.reportUnsaved(file, failure);
        }
    }

    /**
     * Rewrites a log's latest snapshot with more entries in Kafka's file, if the log can now get a
     * much larger grant. Call it before Kafka closes the log.
     *
     * <p>Kafka takes no new snapshot of a log without new writes. The latest one may have had a
     * small grant, in a flood or at startup. A broker without the agent would then lose more
     * entries than it must.
     */
    public void closing(TrackedLog log) {
        // A log without entries has nothing to add. It must keep its link, which tells the next
        // startup whether a stock broker would be empty (ProducerMap.isEmpty).
        if (!log.isOpen()
                || !log.folder().mayHaveFiles()
                || log.state().producers().size() == 0) {
            return;
        }
        log.withLock(() -> {
            try {
                enlargeLatest(log);
            } catch (IOException e) {
                disks.reportStillSplit(log.state(), e);
            }
        });
    }

    private void enlargeLatest(TrackedLog log) throws IOException {
        ProducerState state = log.state();
        SplitSnapshot latest = log.folder().snapshotAt(state.endOffset());
        if (latest == null || !latest.needsFile(jvm.wallMs(), state.expirationMs())) {
            return;
        }
        long maxEntries = grant(state, Phase.RUNNING);
        if (maxEntries >= state.producers().size()
                || maxEntries > SnapshotShares.ENLARGE_FACTOR * latest.entriesInSnapshot()) {
            Selection selection = new Selection(state.producers().freeze(), maxEntries);
            Closeable claim = space.claim(state.directory(), selection.bytesOnDisk());
            try (claim) {
                log.folder().replace(latest, selection, (int) jvm.secret());
            }
        } else {
            shares.set(state, latest.offset(), latest.entriesInSnapshot());
        }
    }
}
