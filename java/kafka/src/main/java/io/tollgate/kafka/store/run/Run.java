package io.tollgate.kafka.store.run;

import io.tollgate.kafka.store.block.Chunk;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Packed entries on disk: one file, sorted by producer ID, and its <i>index</i> in the heap,
 * which is a list of {@link Extent}s. {@link RunFiles} creates runs. Not thread-safe.
 */
final class Run {
    /** The bytes of heap that a run and the path of its file take beside the extents. */
    private static final int HEAP_BYTES = 384;

    /** The fraction of the file with extra batches above which a rewrite pays: an eighth. */
    private static final int EXTRA_BATCHES_DIVISOR = 8;

    /** Where a run has a live entry. It is valid until the run changes. */
    record Location(Run run, int extent, Extent.Found found) {}

    final RunFile file;
    final long fileBytes;

    /** The merge that is reading this run, or null. */
    RunMerge merge;

    private final ArrayList<Extent> extents;
    private long entries;
    private long liveBytes;
    private long heapBytes = HEAP_BYTES;

    /** The index of the first extent that may need a sweep. */
    private int swept;

    /**
     * Creates a run.
     *
     * @param fileBytes the bytes of all blocks in the file, also of those that no extent has
     */
    Run(RunFile file, long fileBytes, List<Extent> extents) {
        this.file = file;
        this.extents = new ArrayList<>(extents);
        this.fileBytes = fileBytes;
        extents.forEach(extent -> count(extent, 1));
    }

    /** Adds an extent to the totals if {@code sign} is 1, and subtracts it if that is -1. */
    private void count(Extent extent, int sign) {
        int remaining = extent.remaining();
        entries += sign * remaining;
        liveBytes += sign * (extent.fileBytes() * remaining / extent.count());
        heapBytes += sign * extent.heapBytes();
    }

    private void replace(int index, Extent next) {
        count(extents.set(index, next), -1);
        count(next, 1);
    }

    /** Returns the number of entries, including the expired ones that no sweep has found yet. */
    long entries() {
        return entries;
    }

    /** Returns an estimate of the bytes that a rewrite of this run would take. */
    long liveBytes() {
        return liveBytes;
    }

    long heapBytes() {
        return heapBytes;
    }

    long lastId() {
        return extents.isEmpty()
                ? Long.MIN_VALUE
                : extents.get(extents.size() - 1).lastId();
    }

    /** Returns the run's present extents, which stay readable until its file is closed. */
    List<Chunk> chunks() {
        return List.copyOf(extents);
    }

    /**
     * Whether half of the file is no longer live, or much of it has batches that each snapshot
     * would have to drop again.
     */
    boolean needsRewrite() {
        long withExtraBatches = extents.stream().filter(Extent::hasExtraBatches).count();
        return liveBytes < fileBytes / 2 || withExtraBatches > extents.size() / EXTRA_BATCHES_DIVISOR;
    }

    /** Returns the index of the first extent whose last ID is at least this one, or the size. */
    private int ceilingIndex(long producerId) {
        int low = 0;
        int high = extents.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (extents.get(middle).lastId() < producerId) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the first extent whose last ID is at least this one, or null. */
    Extent ceiling(long producerId) {
        int index = ceilingIndex(producerId);
        return index == extents.size() ? null : extents.get(index);
    }

    /** Returns where this producer's live entry is, or null if the run has none. */
    Location find(long producerId) {
        int index = ceilingIndex(producerId);
        if (index == extents.size() || extents.get(index).firstId() > producerId) {
            return null;
        }
        Extent.Found found = extents.get(index).find(producerId);
        return found == null ? null : new Location(this, index, found);
    }

    /** Removes an entry that {@link #find} has found. If the heap is full, nothing changes. */
    void remove(Location location) {
        Extent rest = extents.get(location.extent).without(location.found.index());
        if (merge != null) {
            merge.noteRemoved(location.found.entry().producerId());
        }
        replace(location.extent, rest);
    }

    /**
     * Removes the entries of these producer IDs, if the run has them. It reads each extent once.
     */
    void remove(long[] sortedIds) {
        if (merge != null) {
            Arrays.stream(sortedIds).forEach(merge::noteRemoved);
        }
        for (int from = 0; from < sortedIds.length && sortedIds[from] <= lastId() && !extents.isEmpty(); ) {
            int index = ceilingIndex(sortedIds[from]);
            Extent extent = extents.get(index);
            int to = from;
            while (to < sortedIds.length && sortedIds[to] <= extent.lastId()) {
                to++;
            }
            if (sortedIds[to - 1] >= extent.firstId()) {
                replace(index, extent.without(Arrays.copyOfRange(sortedIds, from, to)));
            }
            from = to;
        }
    }

    /** Removes the entries up to this timestamp, and drops the empty extents. Reads nothing. */
    void expire(long upToMs) {
        if (merge != null) {
            merge.noteExpired(upToMs);
        }
        swept = 0;
        extents.replaceAll(extent -> extent.expire(upToMs));
        extents.removeIf(extent -> extent.newestTimeMs() <= upToMs || extent.remaining() == 0);
        extents.trimToSize();
        entries = 0;
        liveBytes = 0;
        heapBytes = HEAP_BYTES;
        extents.forEach(extent -> count(extent, 1));
    }

    /** Sweeps the next extent that needs it ({@link Extent#sweep}). Returns false if none does. */
    boolean sweepNext() {
        for (; swept < extents.size(); swept++) {
            if (extents.get(swept).needsSweep()) {
                replace(swept, extents.get(swept).sweep());
                return true;
            }
        }
        return false;
    }
}
