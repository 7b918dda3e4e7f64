package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.broker.Checkpoints;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.disk.DiskSpace.Reserve;
import io.tollgate.kafka.keep.snapshot.PackedFileCleaner;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.log.Faults;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/**
 * Maintains the <i>packed files</i>: the agent's files beside Kafka's producer snapshots, which
 * have the entries that those snapshots leave out. It syncs them, and <i>cleans</i> them: it
 * shrinks or deletes them after Kafka has deleted a snapshot, or after entries have expired. Slow
 * work runs on the <i>file thread</i> ({@code tollgate-files}).
 *
 * <p>It also puts a <i>flag file</i> on each disk of a broker that has packed entries. The next
 * startup then knows that the logs may hold more entries than fit into the heap, even if packing
 * was switched off meanwhile.
 *
 * <p>No disk error gets past this class. It tells the listener of each one. Bounded: each
 * log has at most one cleaning in the file thread's queue.
 */
public final class Disks {
    /** The name of the flag file, an empty file in each of Kafka's {@code log.dirs}. */
    static final String FLAG_FILE = "tollgate.packed";

    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final DiskSpace space;
    private final BooleanSupplier canPack;
    private final Faults faults;
    private final KeepListener listener;
    private final Set<TrackedLog> waiting = ConcurrentHashMap.newKeySet();
    private final Set<String> flagged = ConcurrentHashMap.newKeySet();

    /**
     * Creates the JVM's one instance.
     *
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public Disks(HeapState heap, KeepListener listener, DiskSpace space, BooleanSupplier canPack) {
        this.listener = listener;
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.space = space;
        this.canPack = canPack;
        this.faults = heap.faults();
    }

    /** Whether this broker's disks have held packed entries, in this run or an earlier one. */
    boolean hasPacked() {
        return planner.conditions().hasPacked();
    }

    /** Whether this Kafka version supports packing, and so has snapshots of the known layout. */
    public boolean canPack() {
        return canPack.getAsBoolean();
    }

    /**
     * Notes that the disks have held packed entries. Returns false if this Kafka version does not
     * support packing.
     */
    public boolean foundPacked() {
        if (!hasPacked() && canPack()) {
            planner.foundPacked();
        }
        return hasPacked();
    }

    /**
     * Prepares for Kafka's load of the log in this directory. It checks for the flag file, which
     * may be the only sign that a crashed broker had a flood. If a crash has interrupted a segment
     * swap, it also protects the packed files from Kafka's cleanup: see {@link
     * PackedFolder#keepThroughSwap}.
     */
    public void willLoad(Path directory) {
        if (!hasPacked() && Files.exists(directory.resolveSibling(FLAG_FILE))) {
            foundPacked();
        }
        try {
            PackedFolder.keepThroughSwap(directory);
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNRENAMED, directory, e);
        }
    }

    /**
     * Creates the flag file on each disk that lacks it. All disks get one, because any of them may
     * load first.
     */
    void setPackedFlag() {
        for (TrackedLog log : logs.all()) {
            String disk = log.state().disk();
            if (flagged.add(disk)) {
                inBackground(() -> createFlag(disk));
            }
        }
    }

    private void createFlag(String disk) {
        try {
            Files.createFile(Path.of(disk, FLAG_FILE));
            try (FileChannel directory = FileChannel.open(Path.of(disk))) {
                directory.force(true);
            }
        } catch (FileAlreadyExistsException e) {
            // An earlier run has created the file.
        } catch (IOException e) {
            flagged.remove(disk);
            listener.diskFailed(DiskTrouble.UNFLAGGED, Path.of(disk, FLAG_FILE), e);
        }
    }

    /**
     * Finds the packed files of a log that has just been loaded, and schedules their cleaning. The
     * thread that has loaded the log calls it.
     */
    public void opened(TrackedLog log) {
        try {
            if (log.folder().findFiles()) {
                foundPacked();
            }
            cleanLater(log);
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNCLEANED, log.state().directory(), e);
        }
    }

    /**
     * Syncs a log's packed files. Call it before Kafka flushes the log and moves its recovery point
     * to this offset.
     */
    public void flush(TrackedLog log, long offset) {
        try {
            if (log.isOpen() && log.folder().sync(offset)) {
                cleanLater(log);
            }
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNSYNCED, log.state().directory(), e);
        }
    }

    /**
     * Schedules the cleaning of a log's packed files on the file thread. Call it when Kafka has
     * deleted a snapshot or expired entries.
     */
    public void cleanLater(TrackedLog log) {
        if (log.isOpen() && log.folder().mayHaveFiles() && waiting.add(log)) {
            inBackground(() -> cleanNow(log));
        }
    }

    /**
     * Cleans a log's packed files. Only the file thread may call it, or the thread that loads the
     * log.
     */
    void cleanNow(TrackedLog log) {
        // Remove the log first, so that a change during the cleaning schedules another one.
        waiting.remove(log);
        try {
            Cleaning cleaning = new Cleaning(log);
            PackedFileCleaner.run(
                    log.folder(), cleaning, cleaning, jvm.wallMs(), log.state().expirationMs());
        } catch (IOException e) {
            listener.diskFailed(DiskTrouble.UNCLEANED, log.state().directory(), e);
        } catch (RuntimeException e) {
            faults.add(e);
        }
        log.folder().measure();
    }

    /** What the cleaner asks about one log and its disk. */
    private final class Cleaning implements PackedFileCleaner.Log, PackedFileCleaner.Space {
        private final TrackedLog log;

        Cleaning(TrackedLog log) {
            this.log = log;
        }

        @Override
        public long entries() {
            return log.entries();
        }

        @Override
        public long storedRecoveryPoint() {
            return Checkpoints.recoveryPoint(log.state());
        }

        @Override
        public void whileLocked(PackedFolder.Change<?> change) throws IOException {
            log.changeWithLock(change);
        }

        @Override
        public Closeable claim(Path directory, long bytes) throws IOException {
            return space.borrow(directory, bytes);
        }

        /** A new copy needs more room than an old one, so that it is not deleted again at once. */
        @Override
        public boolean hasRoomForFallback(long newBytes) {
            Path directory = log.state().directory();
            if (log.isLoading()) {
                // A new copy would delay the startup.
                return newBytes == 0 && space.hasRoom(directory, 0, Reserve.ROLLS);
            }
            boolean hasRoom =
                    space.hasRoom(directory, newBytes, newBytes == 0 ? Reserve.ROLLS : Reserve.ROLLS_AND_MERGES);
            if (!hasRoom) {
                listener.diskFailed(DiskTrouble.NO_FALLBACK, directory, null);
            }
            return hasRoom;
        }
    }

    /** Returns the size in bytes of the open logs' packed files, as of their latest cleaning. */
    public long bytes() {
        return logs.open().stream().mapToLong(log -> log.folder().bytes()).sum();
    }

    private void inBackground(Runnable task) {
        jvm.background().execute(() -> {
            try {
                task.run();
            } catch (Throwable e) {
                faults.add(e);
            }
        });
    }
}
