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
 * Saves the entries of logs that are too large for Kafka's own code. Kafka calls it with the log's
 * lock, unless it is still loading the log. {@link SnapshotLoads} reads them again.
 */
public final class Snapshots {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    private final Disks disks;
    private final DiskSpace space;
    /** Loads hold it while they write to a disk that is short of room. */
    private final Object fullDiskLock = new Object();

    /** Null while a broker runs. Then the logs close one by one, so the usage no longer tells. */
    private volatile Boolean fittedAtStop;
    /** Only for the thread that ticks. */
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

    /** A broker runs. */
    public void resume() {
        fittedAtStop = null;
    }

    /** The last broker's guard has stopped. */
    public void stop() {
        fittedAtStop = fitsUnpacked();
    }

    /** Whether the log has packed entries, or can get some before the settings change. */
    public boolean mayBePacked(TrackedLog log) {
        return planner.policy().allows(Capability.PACK)
                || !log.state().producers().packed().isEmpty();
    }

    /** Whether nothing is packed, and a broker without the agent could load all state. */
    private boolean fitsUnpacked() {
        Boolean atStop = fittedAtStop;
        return atStop != null ? atStop : usage.isBelowBudget(shares.limits());
    }

    /** Whether each snapshot that is taken now has all entries of its log. */
    boolean keepsAll() {
        return usage.packedEntries() == 0 && !maySplitUnpacked(Phase.RUNNING);
    }

    /** Whether a log without packed entries may get a split snapshot. */
    boolean maySplitUnpacked(Phase phase) {
        return planner.latest(phase).policy().allows(Capability.PACK) && !fitsUnpacked();
    }

    public void tick(Policy policy) {
        // Below the budget each snapshot is whole, so there is nothing to share.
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

    /** See {@link SnapshotShares#maxListed}. */
    public int maxListed() {
        return shares.maxListed();
    }

    /**
     * @param sync if false, {@link Disks#flush} has to follow
     * @return false if Kafka is to write the snapshot
     * @throws IOException only if not even Kafka's part of a split snapshot can be written. Kafka
     *     takes it for its own: it fails the log's directory, or in a recovery it empties a segment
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
            // Nobody will flush a log that is closed.
            writeSplit(log, new PackedFolder(state::directory), file, maxEntries, true);
        } else if (space.isShort(file.getParent())) {
            // Each load gives its room back, so one after the other they may all find enough.
            synchronized (fullDiskLock) {
                writeInLoad(log, file, maxEntries);
            }
        } else {
            writeInLoad(log, file, maxEntries);
        }
        return true;
    }

    /**
     * A recovery deletes the snapshots after its recovery point, and writes one for each segment.
     * The log is not open yet, so this thread has to keep the files small.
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
            // It is the very file that Kafka would write.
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

    /** At startup and shutdown, the snapshots of all other logs follow, and need the headroom. */
    private Closeable claim(TrackedLog log, Path file, long bytes, ImmutableEntries entries) throws IOException {
        return log.isOpen()
                ? space.claimAtRoll(file.getParent(), bytes, SplitSnapshot.bytesFor(entries.count()))
                : space.claim(file.getParent(), bytes);
    }

    /**
     * On a broker that packs, a recovery's snapshots may be larger than those that it has deleted.
     * If the disk has no room for that, it is better to forget entries than to lose the segments.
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
     * Kafka is about to close a log, and takes no further snapshot unless it has had a write. Its
     * latest one may have got little room, in a flood or at a start. A start without the agent
     * would then forget more than it must.
     */
    public void closing(TrackedLog log) {
        if (!log.isOpen() || !log.folder().mayHaveFiles()) {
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
