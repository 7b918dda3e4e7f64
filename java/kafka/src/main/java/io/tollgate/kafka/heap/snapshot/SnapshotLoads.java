package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.Chains;
import io.tollgate.kafka.pack.DamagedException;
import io.tollgate.kafka.pack.EntryStore;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.SplitSnapshot;
import io.tollgate.kafka.pack.UnusableFileException;
import io.tollgate.kafka.seen.OldProducers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Loads the producer snapshots that Kafka's own code cannot load: those that are too large for the
 * heap or for {@linkplain SplitSnapshot#MAX_ENTRIES Kafka's reader}, and split ones. A <i>split</i>
 * snapshot has some entries in Kafka's file, and the others in a <i>packed file</i> of the agent.
 * The caller holds the log's lock, unless the log is still loading.
 *
 * <p>If the packed file is unusable, the snapshot counts as corrupt. Kafka then deletes it, loads
 * an older one, and replays the log from there. A snapshot from the remote tier is different: it
 * never has its packed file, and nothing is there to replay. So Kafka's file is loaded alone, which
 * at least has the open transactions.
 *
 * <p>Entries are added to the log in small <i>parts</i>, so that they can move to disk during the
 * load. A full packed file is not copied: the log's store <i>adopts</i> it.
 */
public final class SnapshotLoads {
    /**
     * The maximum number of Kafka's entries that are packed in one part. A larger part would need
     * too much temporary memory.
     */
    private static final int ENTRIES_IN_PART = 4_096;

    private static final int BLOCKS_IN_PART = 32;

    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    private final Disks disks;
    private final Packer packer;
    private final Mover mover;
    private final OldProducers oldProducers;
    private final Runnable afterPart;
    private final Reservations reservations;
    private final AtomicLong lost = new AtomicLong();
    /**
     * The latest snapshot whose packed entries this thread has reported as lost during startup. A
     * recovery may load one snapshot several times in a row, and the loss must count only once.
     */
    private final ThreadLocal<SplitSnapshot> lostAtStart = new ThreadLocal<>();

    /**
     * Creates the JVM's one instance.
     *
     * @param afterPart runs each time that a part of a snapshot was added to a log
     */
    public SnapshotLoads(
            Planner planner,
            TrackedLogs logs,
            Usage usage,
            SnapshotShares shares,
            Disks disks,
            Packer packer,
            Mover mover,
            OldProducers oldProducers,
            Runnable afterPart) {
        this.planner = planner;
        this.logs = logs;
        this.usage = usage;
        this.shares = shares;
        this.disks = disks;
        this.packer = packer;
        this.mover = mover;
        this.oldProducers = oldProducers;
        this.afterPart = afterPart;
        this.reservations = new Reservations(usage, packer);
    }

    /** Returns the number of packed entries that were on disk but could not be loaded. */
    public long lost() {
        return lost.get();
    }

    /**
     * Begins the search for a log's latest usable snapshot.
     *
     * @param nowMs the current time. Entries that have expired are not loaded
     */
    public Search begin(TrackedLog log, long nowMs) {
        return new Search(log, nowMs);
    }

    /**
     * One search for a usable snapshot. Kafka tries a log's snapshots, the latest first, until one
     * of them loads.
     */
    public final class Search {
        private final TrackedLog log;
        private final long nowMs;

        private Search(TrackedLog log, long nowMs) {
            this.log = log;
            this.nowMs = nowMs;
        }

        /**
         * Loads a snapshot as packed entries, unless Kafka's own code can load it. After an
         * exception, the log has no entries.
         *
         * @return the entries that Kafka must add itself: those with an open transaction, or all
         *     if none need packing. Null if Kafka's own code is to read the snapshot
         * @throws DamagedException if Kafka's own file is corrupt, or a packed file is lost
         * @throws IOException if Kafka's own file cannot be read
         */
        public List<PackedEntry> read(Path file) throws IOException {
            // Kafka may have failed to read a newer snapshot, whose reservation is still there.
            reservations.release(log);
            SplitSnapshot snapshot = SplitSnapshot.open(file);
            if (snapshot == null) {
                return null;
            }
            ProducerState state = log.state();
            boolean needsFile = snapshot.needsFile(nowMs, state.expirationMs());
            if (needsFile && !disks.foundPacked()) {
                // A replay would bring all entries back, and nothing could keep them within the
                // heap.
                reportForgotten(log, snapshot, "its file", "this Kafka version lacks what packing needs");
                return null;
            }
            if (!needsFile && reservations.reserveForKafka(log, snapshot.entriesInSnapshot())) {
                boolean isTooLong = snapshot.entriesInSnapshot() > SplitSnapshot.MAX_ENTRIES;
                return isTooLong && disks.canPack() ? readUnpacked(snapshot) : null;
            }
            snapshot.checkSnapshot();
            logs.touch(log);
            Load load = new Load(log, nowMs);
            try {
                if (needsFile) {
                    readPacked(file.getParent(), snapshot, load);
                }
                readSnapshot(snapshot, load);
            } catch (IOException | RuntimeException | LinkageError e) {
                load.discard();
                throw e;
            }
            long newlyPacked = needsFile ? 0 : log.size().packedEntries();
            packer.report(usage.all() + newlyPacked * Limits.ENTRY_BYTES, newlyPacked);
            if (!log.isLoading()) {
                oldProducers.loaded(log);
            }
            return load.open;
        }

        /** Returns a snapshot's entries that have not expired, in place of Kafka's reader. */
        private List<PackedEntry> readUnpacked(SplitSnapshot snapshot) throws IOException {
            snapshot.checkSnapshot();
            return snapshot.entries(new Load(log, nowMs)::keeps);
        }

        private void readPacked(Path directory, SplitSnapshot snapshot, Load load) throws IOException {
            synchronized (log.folder()) {
                try {
                    new Chains(directory).read(snapshot, load);
                } catch (UnusableFileException e) {
                    if (!planner.policy().kafka().hasRemoteTier() || snapshot.localStartOffset() < snapshot.offset()) {
                        AgentLog.warn(lossOf(log, e.file().toString(), e.getMessage())
                                + " Kafka rebuilds them from an older snapshot and the log, as after damage to its own"
                                + " file. Check that disk. The snapshot is that of offset " + snapshot.offset());
                        throw e;
                    }
                    load.discard();
                    reportForgotten(log, snapshot, e.file().toString(), e.getMessage());
                }
            }
            // The file is lost, or was emptied while the expiration was shorter. A stock broker
            // has loaded entries in both cases, so the log must not count as empty.
            if (log.state().producers().size() == 0) {
                log.state().producers().noteMissing(snapshot.newestPackedMs(nowMs));
            }
        }

        /** Whether the log's store has failed. That is no damage of the snapshot. */
        public boolean hasStoreFailed() {
            return log.hasFailed();
        }

        /**
         * Ends the search, and releases its reserved heap. Call it when Kafka has loaded a
         * snapshot, or found none.
         */
        public void end() {
            reservations.release(log);
        }
    }

    private void readSnapshot(SplitSnapshot snapshot, Load load) throws IOException {
        long bufferBytes = reservations.reserveBuffer(load.log, shares.limits().budget());
        try {
            snapshot.readSnapshot(bufferBytes, load::add, load::add);
        } finally {
            reservations.release(load.log);
        }
        load.flush();
    }

    private static String lossOf(TrackedLog log, String file, String why) {
        return "Tollgate has lost packed producers of " + log.state().topic() + "-"
                + log.state().partition() + ": it cannot use " + file + ", because " + why + ".";
    }

    /** Reports that Kafka's own file is loaded alone, as after a rollback. */
    private void reportForgotten(TrackedLog log, SplitSnapshot snapshot, String file, String why) {
        if (!log.isOpen()) {
            if (snapshot.isSameAs(lostAtStart.get())) {
                return;
            }
            lostAtStart.set(snapshot);
        }
        lost.addAndGet(snapshot.entriesOnlyPacked());
        AgentLog.warn(lossOf(log, file, why)
                + " Kafka's own snapshot has the open transactions and the newest producers,"
                + " and " + snapshot.entriesOnlyPacked() + " other entries are forgotten. If one of those producers"
                + " sends a batch again, it may be stored twice. The snapshot is that of offset " + snapshot.offset());
    }

    /** Collects the entries of a snapshot, and adds them to a log in parts. */
    private final class Load implements Chains.Sink {
        private final TrackedLog log;
        private final long nowMs;
        private final long expirationMs;
        private final List<PackedEntry> open = new ArrayList<>();
        private final List<PackedEntry> part = new ArrayList<>();
        private final List<Block> blocks = new ArrayList<>();
        /**
         * The IDs of the producers to remove with the next part. A snapshot can consist of several
         * files, and a later one can delete an entry that an earlier one has added.
         */
        private final List<Long> hidden = new ArrayList<>();

        Load(TrackedLog log, long nowMs) {
            this.log = log;
            this.nowMs = nowMs;
            this.expirationMs = log.state().expirationMs();
        }

        @Override
        public EntryStore store() {
            return log.state().producers().store();
        }

        @Override
        public Path disk() {
            return Path.of(log.state().disk());
        }

        @Override
        public boolean keeps(PackedEntry entry) {
            boolean isExpired = entry.isExpired(nowMs, expirationMs);
            if (isExpired && log.isLoading()) {
                // The producer may be running although its record timestamp is old, so remember it
                // as known.
                oldProducers.record(log, entry.producerId());
            }
            return !isExpired;
        }

        @Override
        public void add(Block block) {
            if (block.mayHaveExpired(nowMs, expirationMs)) {
                block.entries().forEach(this::add);
            } else {
                blocks.add(block);
                if (blocks.size() == BLOCKS_IN_PART) {
                    flush();
                }
            }
        }

        @Override
        public void add(PackedEntry entry) {
            if (entry.hasOpenTransaction()) {
                open.add(entry);
            } else if (entry.isTombstone() || !keeps(entry)) {
                hidden.add(entry.producerId());
            } else {
                part.add(entry);
            }
            if (part.size() + hidden.size() == ENTRIES_IN_PART) {
                flush();
            }
        }

        @Override
        public void flush() {
            long added = log.addLoaded(blocks, part, hidden);
            clear();
            usage.addEntries(Math.max(0, added));
            mover.assist(log);
            afterPart.run();
        }

        void discard() {
            clear();
            log.discardLoaded();
        }

        private void clear() {
            blocks.clear();
            part.clear();
            hidden.clear();
        }
    }
}
