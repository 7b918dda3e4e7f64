package io.tollgate.kafka.keep.load;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.keep.disk.Disks;
import io.tollgate.kafka.keep.disk.Mover;
import io.tollgate.kafka.keep.disk.Storage;
import io.tollgate.kafka.keep.pack.Packer;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.snapshot.Chains;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.snapshot.UnusableFileException;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.LostFile;
import io.tollgate.kafka.keep.state.SnapshotShares;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.run.EntryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Loads the producer snapshots that Kafka's own code cannot load: those that are too large for the
 * heap or for {@linkplain SplitSnapshot#MAX_ENTRIES Kafka's reader}, and split ones. A <i>split</i>
 * snapshot has some entries in Kafka's file, and the others in a <i>packed file</i> of the agent.
 * The caller holds the log's lock, unless the log is still loading.
 *
 * <p>If the packed file is unusable, Kafka keeps its intact snapshot. The log gets the entries of
 * the newest older snapshot that is usable, and Kafka replays it from there. Without such a
 * snapshot, it gets the entries of Kafka's file, and Kafka replays all of it. That is also so for a
 * snapshot from the remote tier, which never has its packed file.
 *
 * <p>Only the intact snapshot says which transactions are open. An older one may have a transaction
 * whose marker the log cleaner has removed since, so that no replay would end it.
 *
 * <p>Entries are added to the log in small <i>parts</i>, so that they can move to disk during the
 * load. A full packed file is not copied: the log's store <i>adopts</i> it.
 */
public final class SnapshotLoads {
    /** The result of {@link Search#end} if Kafka is to go on from the snapshot that it has read. */
    public static final long NO_REPLAY = -1;

    /**
     * The maximum number of Kafka's entries that are packed in one part. A larger part would need
     * too much temporary memory.
     */
    private static final int ENTRIES_IN_PART = 4_096;

    private static final int BLOCKS_IN_PART = 32;

    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    private final Disks disks;
    private final Packer packer;
    private final Mover mover;
    private final KeepListener listener;
    private final CleanerBuffer cleanerBuffer;
    private final Reservations reservations;
    private final LostFiles lostFiles;

    public SnapshotLoads(
            HeapState heap, KeepListener listener, Packer packer, Storage storage, CleanerBuffer cleanerBuffer) {
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.shares = heap.shares();
        this.disks = storage.disks();
        this.packer = packer;
        this.mover = storage.mover();
        this.listener = listener;
        this.cleanerBuffer = cleanerBuffer;
        this.lostFiles = new LostFiles(listener);
        this.reservations = new Reservations(heap.usage(), packer);
    }

    /** Returns the number of packed entries that were on disk but could not be loaded. */
    public long lost() {
        return lostFiles.forgotten();
    }

    /**
     * Counts the entries that a lost file has cost, if this thread has just replayed the log for
     * one. Call it before each snapshot, because Kafka ends a replay with a snapshot.
     */
    public void replayed(TrackedLog log) {
        lostFiles.replayed(log);
    }

    /**
     * Begins the search for a log's latest usable snapshot.
     *
     * @param startOffset the log's start offset
     * @param nowMs the current time. Entries that have expired are not loaded
     */
    public Search begin(TrackedLog log, long startOffset, long nowMs) {
        return new Search(log, startOffset, nowMs);
    }

    /**
     * One search for a usable snapshot. Kafka tries a log's snapshots, the latest first, until one
     * of them loads.
     */
    public final class Search {
        private final TrackedLog log;
        private final long startOffset;
        private final long nowMs;
        private long replayOffset = NO_REPLAY;

        private Search(TrackedLog log, long startOffset, long nowMs) {
            this.log = log;
            this.startOffset = startOffset;
            this.nowMs = nowMs;
        }

        /**
         * Loads a snapshot as packed entries, unless Kafka's own code can load it. After an
         * exception, the log has no entries.
         *
         * @return the entries that Kafka must add itself: those with an open transaction, or all
         *     if none need packing. Null if Kafka's own code is to read the snapshot
         * @throws DamagedException if Kafka's own file is corrupt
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
                lostFiles.reportForgotten(new LostFile(log, snapshot, null, nowMs), snapshot.entriesOnlyPacked());
                return null;
            }
            if (!needsFile && reservations.reserveForKafka(log, snapshot.entriesInSnapshot())) {
                boolean isTooLong = snapshot.entriesInSnapshot() > SplitSnapshot.MAX_ENTRIES;
                return isTooLong && disks.canPack() ? readUnpacked(snapshot) : null;
            }
            snapshot.checkSnapshot();
            logs.touch(log);
            Chains chains = new Chains(file.getParent());
            List<PackedEntry> open;
            try {
                open = load(snapshot, needsFile ? chains : null, entry -> true);
            } catch (UnusableFileException e) {
                open = loadInPlaceOf(new LostFile(log, snapshot, e, nowMs), chains);
            }
            long newlyPacked = needsFile ? 0 : log.size().packedEntries();
            packer.report(usage.all() + newlyPacked * Limits.ENTRY_BYTES, newlyPacked);
            if (!log.isLoading()) {
                listener.logReloaded(log);
            }
            return open;
        }

        /** Returns a snapshot's entries that have not expired, in place of Kafka's reader. */
        private List<PackedEntry> readUnpacked(SplitSnapshot snapshot) throws IOException {
            snapshot.checkSnapshot();
            return snapshot.entries(new Load(log, nowMs, entry -> true)::keeps);
        }

        /**
         * Adds a snapshot's entries to the log, and returns those with an open transaction instead.
         * After an exception, the log has no entries.
         *
         * @param chains reads the packed file. Null to load Kafka's file alone
         * @param staysOpen whether an entry keeps its open transaction
         */
        private List<PackedEntry> load(SplitSnapshot snapshot, Chains chains, Predicate<PackedEntry> staysOpen)
                throws IOException {
            Load load = new Load(log, nowMs, staysOpen);
            try {
                if (chains != null) {
                    synchronized (log.folder()) {
                        chains.read(snapshot, load);
                    }
                    noteMissingIfEmpty(snapshot);
                }
                readSnapshot(snapshot, load);
            } catch (IOException | RuntimeException | LinkageError e) {
                load.discard();
                throw e;
            }
            return load.open;
        }

        /**
         * The file is lost, or was emptied while the expiration was shorter. A stock broker has
         * loaded entries in both cases, so the log must not count as empty.
         */
        private void noteMissingIfEmpty(SplitSnapshot snapshot) {
            if (log.state().producers().size() == 0) {
                log.state().producers().noteMissing(snapshot.newestPackedMs(nowMs));
            }
        }

        /** Loads what a replay begins with, for a snapshot whose packed file is unusable. */
        private List<PackedEntry> loadInPlaceOf(LostFile loss, Chains chains) throws IOException {
            SplitSnapshot intact = loss.snapshot();
            Set<Long> openOffsets = intact.entries(PackedEntry::hasOpenTransaction).stream()
                    .map(PackedEntry::transactionOffset)
                    .collect(Collectors.toSet());
            for (Path file : intact.olderOnesAfter(startOffset)) {
                SplitSnapshot older = SplitSnapshot.open(file);
                List<PackedEntry> open = older == null ? null : loadIfUsable(older, chains, openOffsets);
                if (open != null) {
                    replayBefore(intact, older.offset());
                    lostFiles.reportRebuilt(loss, older);
                    return open;
                }
            }
            long firstOffset = Math.max(startOffset, intact.localStartOffset());
            noteMissingIfEmpty(intact);
            // The replay opens the later transactions again, in their turn.
            List<PackedEntry> open = load(intact, null, entry -> entry.transactionOffset() < firstOffset);
            if (firstOffset < intact.offset()) {
                replayBefore(intact, firstOffset);
                lostFiles.reportAfterReplay(loss);
            } else {
                lostFiles.reportForgotten(loss, intact.entriesOnlyPacked());
            }
            return open;
        }

        /**
         * Loads an older snapshot like {@link #load}, or returns null if that is unusable, too.
         *
         * @param openOffsets the first offsets of the transactions that stay open
         */
        private List<PackedEntry> loadIfUsable(SplitSnapshot older, Chains chains, Set<Long> openOffsets)
                throws IOException {
            try {
                older.checkSnapshot();
                boolean needsFile = older.needsFile(nowMs, log.state().expirationMs());
                return load(older, needsFile ? chains : null, entry -> openOffsets.contains(entry.transactionOffset()));
            } catch (DamagedException e) {
                return null;
            }
        }

        private void replayBefore(SplitSnapshot intact, long offset) {
            replayOffset = offset;
            log.folder().noteLost(intact.offset());
        }

        /** Whether the log's store has failed. That is no damage of the snapshot. */
        public boolean hasStoreFailed() {
            return log.hasFailed();
        }

        /**
         * Ends the search, and releases its reserved heap. Call it when Kafka has loaded a
         * snapshot, or found none.
         *
         * @return the offset from which Kafka must replay the log, or {@link #NO_REPLAY}
         */
        public long end() {
            reservations.release(log);
            return replayOffset;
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

    /** Collects the entries of a snapshot, and adds them to a log in parts. */
    private final class Load implements Chains.Sink {
        private final TrackedLog log;
        private final long nowMs;
        private final long expirationMs;
        private final Predicate<PackedEntry> staysOpen;
        private final List<PackedEntry> open = new ArrayList<>();
        private final List<PackedEntry> part = new ArrayList<>();
        private final List<Block> blocks = new ArrayList<>();
        /**
         * The IDs of the producers to remove with the next part. A snapshot can consist of several
         * files, and a later one can delete an entry that an earlier one has added.
         */
        private final List<Long> hidden = new ArrayList<>();

        Load(TrackedLog log, long nowMs, Predicate<PackedEntry> staysOpen) {
            this.staysOpen = staysOpen;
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
                listener.entryExpiredInLoad(log, entry.producerId());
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
        public void add(PackedEntry given) {
            PackedEntry entry =
                    given.hasOpenTransaction() && !staysOpen.test(given) ? given.withoutTransaction() : given;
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
            long added = log.packing().addLoaded(blocks, part, hidden);
            clear();
            usage.addEntries(Math.max(0, added));
            mover.assist(log);
            // A recovery may drop this state without using it, and its failure would go with it.
            log.state().producers().requireNoFailure();
            cleanerBuffer.hold();
        }

        void discard() {
            clear();
            log.packing().discardLoaded();
        }

        private void clear() {
            blocks.clear();
            part.clear();
            hidden.clear();
        }
    }
}
