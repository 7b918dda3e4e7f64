package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.disk.DiskSpace.Reserve;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.store.run.EntryStore;
import io.tollgate.kafka.store.run.RunMerge;
import io.tollgate.kafka.store.run.RunPool;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes and merges the files of the logs' {@link EntryStore}s, as far as the disks have space.
 * Slow work runs on the <i>file thread</i> ({@code tollgate-files}).
 *
 * <p>A disk is <i>blocked</i> from a failed write until one works again, or until none was tried
 * for a minute. Bounded: each log has at most one task in the file thread's queue.
 */
public final class StoreFiles {
    /** The number of runs from which a writer merges them itself, because the file thread lags. */
    private static final int MAX_RUNS = 32;

    /** The pause between two tries to write to a blocked disk, in milliseconds. */
    private static final long RETRY_MS = 5_000;

    private static final long BLOCKED_MS = 60_000;

    /** The pause between two counts of the open files, in milliseconds. A count lists them all. */
    private static final long COUNT_MS = 10_000;

    /** Kafka loads this log before it locks its {@code log.dirs}. */
    private static final String METADATA_LOG = "__cluster_metadata-0";

    /**
     * A write into one of Kafka's {@code log.dirs}, which returns the bytes that it has written.
     */
    private interface Write {
        long to(Path disk) throws IOException;
    }

    private final Jvm jvm;
    private final DiskSpace space;
    private final Faults faults;
    private final KeepListener listener;

    /** The time of the latest failed write, for each blocked disk. */
    private final Map<String, Long> failedMs = new ConcurrentHashMap<>();

    private final Set<TrackedLog> waiting = Collections.synchronizedSet(new HashSet<>());
    private final AtomicLong writtenBytes = new AtomicLong();
    private final RunPool pool = new RunPool();

    /** The disks on which the files of an earlier run were deleted. */
    @GuardedBy("cleared")
    private final Set<Path> cleared = new HashSet<>();

    /** When the background thread has last counted the open files. */
    private long countedMs = Long.MIN_VALUE / 2;

    public StoreFiles(HeapState heap, KeepListener listener, DiskSpace space) {
        this.listener = listener;
        this.jvm = heap.jvm();
        this.space = space;
        this.faults = heap.faults();
    }

    public RunPool pool() {
        return pool;
    }

    /**
     * Deletes the store's files that a crash has left on this log's disk, if it is the first log
     * there. The metadata log does not count, because Kafka has not locked the disk yet. A second
     * broker that was started by mistake would otherwise delete the files of the one that runs.
     */
    public void willLoad(Path directory) {
        Path disk = directory.toAbsolutePath().getParent();
        synchronized (cleared) {
            try {
                if (!directory.endsWith(METADATA_LOG) && cleared.add(disk)) {
                    pool.deleteLeftovers(disk);
                }
            } catch (IOException | DirectoryIteratorException e) {
                listener.diskFailed(DiskTrouble.UNLISTED, disk, e);
            }
        }
    }

    /**
     * Handles a log that has been loaded. It closes the store's files, because Kafka may be about
     * to load thousands of further logs, and needs file descriptors for each.
     */
    public void opened(TrackedLog log) {
        pool.closeIdle();
        tidyLater(log);
    }

    /**
     * Repeats failed deletions, and adapts the number of open files to what the process can spare.
     * Only the background thread may call it.
     */
    void tick(boolean hasEntries) {
        pool.deleteAgain();
        if (hasEntries && jvm.nowMs() - countedMs >= COUNT_MS) {
            countedMs = jvm.nowMs();
            pool.fit(jvm.freeDescriptors());
        }
    }

    /** Whether any disk is blocked. */
    public boolean isBlocked() {
        return !blockedDirectories().isEmpty();
    }

    /** Returns those of Kafka's {@code log.dirs} that are blocked. */
    Set<String> blockedDirectories() {
        failedMs.values().removeIf(timeMs -> jvm.nowMs() - timeMs >= BLOCKED_MS);
        return Set.copyOf(failedMs.keySet());
    }

    /** Whether it is too early for another write to this log's disk. */
    boolean hasJustFailed(TrackedLog log) {
        Long timeMs = failedMs.get(log.state().disk());
        return timeMs != null && jvm.nowMs() - timeMs < RETRY_MS;
    }

    public long writtenBytes() {
        return writtenBytes.get();
    }

    /**
     * Moves packed entries from the heap into a log's store, and returns about how many.
     *
     * @param isUrgent whether the log directory would otherwise fail. The entries may then take the
     *     space that is kept for the next rolls and merges
     * @throws IOException if the disk is blocked. The entries then stay in the heap
     */
    long add(TrackedLog log, long maxHeapBytes, boolean isUrgent) throws IOException {
        long before = log.size().storedEntries();
        long bytes = Math.min(maxHeapBytes, log.size().movableBytes());
        write(
                log,
                bytes,
                isUrgent ? Reserve.NONE : Reserve.ROLLS_AND_MERGES,
                disk -> log.packing().moveToDisk(maxHeapBytes, disk));
        long moved = Math.max(0, log.size().storedEntries() - before);
        if (log.isLoading() || storeOf(log).runs() >= MAX_RUNS) {
            merge(log);
        } else {
            tidyLater(log);
        }
        return moved;
    }

    private void write(TrackedLog log, long bytes, Reserve reserve, Write write) throws IOException {
        String disk = log.state().disk();
        try {
            Closeable claim = space.claimForStore(log, bytes, reserve);
            try (claim) {
                writtenBytes.addAndGet(write.to(Path.of(disk)));
            }
        } catch (IOException e) {
            failedMs.put(disk, jvm.nowMs());
            listener.diskFailed(DiskTrouble.UNMOVED, Path.of(disk), e);
            throw e;
        }
        // Other writes need less free space, so their success does not unblock the disk.
        if (reserve == Reserve.ROLLS_AND_MERGES) {
            failedMs.remove(disk);
        }
    }

    /**
     * Lets the file thread count the expired entries in an open log's store, and merge its runs.
     * Call it when the store has changed.
     */
    public void tidyLater(TrackedLog log) {
        if (log.isOpen() && storeOf(log).runs() > 0 && waiting.add(log)) {
            jvm.background().execute(() -> tidy(log));
        }
    }

    private void tidy(TrackedLog log) {
        // Remove the log first, so that a change meanwhile schedules another task.
        waiting.remove(log);
        try {
            while (storeOf(log).sweepNext()) {
                jvm.pause();
            }
            merge(log);
            log.withLock(log.state()::publishCount);
            log.count();
        } catch (Throwable e) {
            // A failed read has been reported already.
            if (!log.hasFailed()) {
                faults.add(e);
            }
        }
    }

    private void merge(TrackedLog log) {
        try (RunMerge merge = storeOf(log).beginMerge()) {
            if (merge != null) {
                write(log, merge.bytes(), Reserve.ROLLS, merge::write);
                log.withLock(merge::commit);
                log.count();
            }
        } catch (IOException e) {
            // The runs stay as they are, and the next change tries again.
        }
    }

    private static EntryStore storeOf(TrackedLog log) {
        return log.state().producers().store();
    }
}
