package io.tollgate.kafka.store.run;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.PackedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * The <i>store</i>: the packed entries of one log that are on disk, in a few sorted {@link Run}s.
 *
 * <p>A producer's entry is live in one place only: unpacked, packed in the heap, or in one run. So
 * there are no tombstones, and no file ever changes. A run is merged with the newer ones once they
 * are as large as itself. So the number of runs, and how often an entry is rewritten, both grow
 * with the logarithm of the entries.
 *
 * <p>Nothing here is durable, or needs to be. A snapshot copies the runs into its {@link
 * PackedFile}, and a load <i>adopts</i> that file as a run.
 *
 * <p>A failed read throws, and never means "no entry". Thread-safe. The monitor is taken after that
 * of the {@code ProducerMap}.
 */
public final class EntryStore {
    /**
     * The size in bytes below which the newest run is rewritten together with new entries. So a log
     * with few entries has one file.
     */
    private static final long SMALL_RUN_BYTES = 64 * 1_024;

    private final RunFiles files;

    /** The runs, the oldest first. */
    @GuardedBy("this")
    private final List<Run> runs = new ArrayList<>(0);

    // The latest lookup, because Kafka asks for a producer several times in a row. A location of
    // null means that the store has no entry.
    @GuardedBy("this")
    private boolean hasLookup;

    @GuardedBy("this")
    private long lookedUpId;

    @GuardedBy("this")
    private Run.Location lookedUp;

    @GuardedBy("this")
    private final RecentMisses misses = new RecentMisses();

    // The totals of the runs, which any thread may read.
    @GuardedBy("this")
    private volatile long highestId = Long.MIN_VALUE;

    @GuardedBy("this")
    private volatile long entries;

    @GuardedBy("this")
    private volatile long indexBytes;

    @GuardedBy("this")
    private volatile long fileBytes;

    /**
     * Creates an empty store.
     *
     * @param failed reports a failed read, and returns the exception to throw for it
     */
    public EntryStore(Supplier<RunPool> pool, Function<IOException, RuntimeException> failed) {
        files = new RunFiles(pool, failed);
    }

    /** Returns the number of entries. It includes expired ones until {@link #sweepNext} is done. */
    public long entries() {
        return entries;
    }

    /** Returns the bytes of heap that the store takes. */
    public long indexBytes() {
        return indexBytes;
    }

    /** Returns the size in bytes of the store's files. */
    public long fileBytes() {
        return fileBytes;
    }

    /** Returns the number of runs, each of which has one file. */
    public synchronized int runs() {
        return runs.size();
    }

    /** Updates the totals. It allocates nothing, so a full heap cannot interrupt a change. */
    private void changed() {
        long highest = Long.MIN_VALUE;
        long count = 0;
        long inHeap = 0;
        long onDisk = 0;
        for (int i = 0; i < runs.size(); i++) {
            Run run = runs.get(i);
            highest = Math.max(highest, run.lastId());
            count += run.entries();
            inHeap += run.heapBytes();
            onDisk += run.fileBytes;
        }
        highestId = highest;
        entries = count;
        indexBytes = inHeap;
        fileBytes = onDisk;
        hasLookup = false;
        lookedUp = null;
    }

    /** Whether the store may have this producer ID or a higher one. Most new IDs are above all. */
    public boolean reaches(long producerId) {
        return entries > 0 && producerId <= highestId;
    }

    /** Returns this producer's entry, or null if the store has none. */
    public PackedEntry find(long producerId) {
        Run.Location location = reaches(producerId) ? locate(producerId) : null;
        return location == null ? null : location.found().entry();
    }

    private synchronized Run.Location locate(long producerId) {
        if (!hasLookup || lookedUpId != producerId) {
            Run.Location location = misses.contains(producerId) ? null : search(producerId);
            hasLookup = true;
            lookedUpId = producerId;
            lookedUp = location;
        }
        return lookedUp;
    }

    private Run.Location search(long producerId) {
        for (int i = runs.size() - 1; i >= 0; i--) {
            Run.Location location = runs.get(i).find(producerId);
            if (location != null) {
                return location;
            }
        }
        misses.add(producerId);
        return null;
    }

    /** Removes this producer's entry, if the store has one. If this throws, the entry stays. */
    public synchronized void remove(long producerId) {
        Run.Location location = locate(producerId);
        if (location != null) {
            location.run().remove(location);
            changed();
        }
    }

    /** Removes the entries of these producer IDs, as far as the store has them. */
    public synchronized void removeAll(LongStream producerIds) {
        if (!runs.isEmpty()) {
            long[] sorted = producerIds.sorted().toArray();
            runs.forEach(run -> run.remove(sorted));
            changed();
        }
    }

    /**
     * Adds entries in a new run, and returns its size in bytes. If this throws, nothing has
     * changed. The caller must hold the log's lock.
     *
     * @param blocks sorted blocks, none of whose producers has an entry in the store
     */
    public synchronized long add(List<Block> blocks, Path disk) throws IOException {
        Run newest = runs.isEmpty() ? null : runs.get(runs.size() - 1);
        boolean rewritesNewest = newest != null && newest.merge == null && newest.liveBytes() < SMALL_RUN_BYTES;
        Run run = files.write(List.of(List.copyOf(blocks), rewritesNewest ? newest.chunks() : List.of()), disk);
        replace(rewritesNewest ? List.of(newest) : List.of(), run);
        if (rewritesNewest) {
            newest.file.close();
        }
        return run.fileBytes;
    }

    /**
     * Makes a full, sorted packed file the first run of an empty store. It writes nothing.
     *
     * @param disk the one of Kafka's {@code log.dirs} that has the file
     * @param isLive whether an entry of the file belongs in the store
     * @return false if no hard link can be created. The caller must then copy the entries
     */
    public synchronized boolean adopt(PackedFile file, Path disk, Predicate<PackedEntry> isLive) throws IOException {
        Run run = files.adopt(file, disk, isLive);
        if (run != null) {
            replace(List.of(), run);
        }
        return run != null;
    }

    /**
     * Puts a run in the place of these neighbouring runs, or after all runs if there are none. The
     * caller closes their files.
     */
    synchronized void replace(List<Run> replaced, Run run) {
        misses.clear();
        int index = replaced.isEmpty() ? runs.size() : runs.indexOf(replaced.get(0));
        if (run.entries() > 0) {
            runs.add(index, run);
        } else {
            run.file.close();
        }
        runs.removeAll(replaced);
        changed();
    }

    /** Removes the entries up to this timestamp. Reads nothing. The caller holds the log's lock. */
    public synchronized void expire(long upToMs) {
        for (Run run : List.copyOf(runs)) {
            run.expire(upToMs);
            if (run.entries() == 0) {
                runs.remove(run);
                run.file.close();
            }
        }
        changed();
    }

    /**
     * Reads one extent in which some entries have expired, and counts them. Returns false if no
     * such extent is left, so that {@link #entries} is exact.
     */
    public synchronized boolean sweepNext() {
        for (Run run : runs) {
            if (!run.file.isClosed() && run.sweepNext()) {
                changed();
                return true;
            }
        }
        return false;
    }

    /** Begins a merge if one is due, and otherwise returns null. It leaves busy runs alone. */
    public synchronized RunMerge beginMerge() {
        int first = runs.size();
        long newerBytes = 0;
        for (int i = runs.size() - 1; i >= 0 && isIdle(runs.get(i)); i--) {
            Run run = runs.get(i);
            if (run.liveBytes() <= newerBytes || run.needsRewrite()) {
                first = i;
            }
            newerBytes += run.liveBytes();
        }
        return first == runs.size() ? null : new RunMerge(this, files, List.copyOf(runs.subList(first, runs.size())));
    }

    private static boolean isIdle(Run run) {
        return run.merge == null && !run.file.isClosed();
    }

    /**
     * Returns the extents of each run. They stay readable while the caller holds the log's lock.
     */
    public synchronized List<List<Chunk>> chunks() {
        return runs.stream().map(Run::chunks).toList();
    }

    /**
     * Returns the producer IDs in ascending groups. The iterator needs no lock, and outlives
     * merges. It may miss an entry that enters or leaves the store meanwhile.
     */
    public Iterator<long[]> producerIds() {
        return new Iterator<>() {
            private long nextId = Long.MIN_VALUE;
            private boolean hasNext = entries > 0;

            @Override
            public boolean hasNext() {
                return hasNext;
            }

            @Override
            public long[] next() {
                if (!hasNext) {
                    throw new NoSuchElementException();
                }
                synchronized (EntryStore.this) {
                    List<Extent> next = runs.stream()
                            .filter(run -> !run.file.isClosed())
                            .map(run -> run.ceiling(nextId))
                            .filter(Objects::nonNull)
                            .toList();
                    long lastId = next.stream().mapToLong(Extent::lastId).min().orElse(Long.MAX_VALUE);
                    long[] ids = idsWithin(next, nextId, lastId);
                    hasNext = lastId < highestId;
                    nextId = lastId + 1;
                    return ids;
                }
            }
        };
    }

    private static long[] idsWithin(List<Extent> extents, long firstId, long lastId) {
        return extents.stream()
                .filter(extent -> extent.firstId() <= lastId)
                .flatMap(extent -> extent.entries().stream())
                .mapToLong(PackedEntry::producerId)
                .filter(id -> id >= firstId && id <= lastId)
                .toArray();
    }

    /** Deletes the files. The index stays, so that a later lookup fails, and does not miss. */
    public synchronized void close() {
        runs.forEach(run -> run.file.close());
    }

    public synchronized void clear() {
        close();
        runs.clear();
        changed();
    }
}
