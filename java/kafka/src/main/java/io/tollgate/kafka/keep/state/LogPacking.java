package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.keep.state.TrackedLog.Stage;
import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Packs the entries of one log, moves them to disk, and adds those of a snapshot. Each change
 * updates the log's size, under the locks that {@link TrackedLog} describes.
 *
 * <p>Appends need the same locks, so this class packs one small <i>slice</i> of entries at a time.
 */
public final class LogPacking {
    /** The maximum number of entries that are packed before the log's lock is released again. */
    public static final int SLICE = 1_024;

    /**
     * The result of packing entries.
     *
     * @param bytes the growth of the packed entries' size
     */
    public record Packed(long entries, long bytes) {
        public static final Packed NOTHING = new Packed(0, 0);

        public Packed and(Packed other) {
            return new Packed(entries + other.entries, bytes + other.bytes);
        }
    }

    private final TrackedLog log;
    private final Runnable pause;

    LogPacking(TrackedLog log, Runnable pause) {
        this.log = log;
        this.pause = pause;
    }

    /** Packs the least recently used entries, until at most {@code keepEntries} stay unpacked. */
    public Packed pack(long keepEntries) {
        Packed packed = Packed.NOTHING;
        // Appends may add entries as fast as they are packed, so fix the amount of work first.
        Size size = log.size();
        long toPack = size.unpackedEntries() - keepEntries;
        long toVisit = toPack + size.openTransactions();
        while (packed.entries < toPack && toVisit > 0) {
            if (packed != Packed.NOTHING) {
                pause();
            }
            int slice = (int) Math.min(SLICE, Math.max(toPack - packed.entries, toVisit / SLICE));
            synchronized (log.lock()) {
                packed = packed.and(packSlice(slice));
            }
            toVisit -= slice;
        }
        return packed;
    }

    /**
     * Packs up to {@code slice} entries. It holds the log's monitor, so that a concurrent count
     * cannot see it half done.
     */
    private Packed packSlice(int slice) {
        synchronized (log) {
            long before = log.state().producers().packed().heapBytes();
            int entries = producersToChange().pack(slice);
            return new Packed(entries, log.count().movableBytes() - before);
        }
    }

    private void pause() {
        if (!log.isLoading() && !Thread.holdsLock(log.lock())) {
            pause.run();
        }
    }

    /**
     * Moves about this many bytes of packed entries into the log's store, and returns the bytes
     * that it has written. It does nothing if the log was closed meanwhile.
     */
    public long moveToDisk(long heapBytes, Path disk) throws IOException {
        synchronized (log.lock()) {
            if (log.stage() == Stage.CLOSED) {
                return 0;
            }
            long written = producersToChange().moveToDisk(heapBytes, disk);
            log.count();
            return written;
        }
    }

    /**
     * Adds entries from a snapshot, as packed entries. The caller holds Kafka's lock of the log,
     * unless the log is still loading.
     *
     * @param blocks entries that are compressed already
     * @param entries entries that this call compresses
     * @param hidden the IDs of producers whose entries this call removes
     * @return the growth in the number of packed entries since the log's latest measurement
     */
    public long addLoaded(List<Block> blocks, List<PackedEntry> entries, List<Long> hidden) {
        synchronized (log) {
            ProducerMap<?> producers = producersToChange();
            long before = log.size().packedEntries();
            producers.addBlocks(blocks);
            producers.addPacked(entries);
            producers.removePacked(hidden);
            log.state().publishCount();
            return log.count().packedEntries() - before;
        }
    }

    /**
     * Removes all entries after a failed load. The caller holds Kafka's lock of the log, unless the
     * log is still loading.
     */
    public void discardLoaded() {
        producersToChange().clear();
        log.state().publishCount();
        log.count();
    }

    private ProducerMap<?> producersToChange() {
        assert log.mayChange() : "needs the log's lock, or the thread that loads it";
        return log.state().producers();
    }
}
