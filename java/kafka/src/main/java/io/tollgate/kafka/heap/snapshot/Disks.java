package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.broker.Checkpoints;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.snapshot.DiskSpace.Reserve;
import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.log.Lasting;
import io.tollgate.kafka.pack.PackedFileCleaner;
import io.tollgate.kafka.pack.PackedFolder;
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
 * <p>No disk error gets past this class. It logs one warning for each kind of error. Bounded: each
 * log has at most one cleaning in the file thread's queue.
 */
public final class Disks {
    /** The name of the flag file, an empty file in each of Kafka's {@code log.dirs}. */
    static final String FLAG_FILE = "tollgate.packed";

    private static final String CHECK_THE_DISK =
            "Check that disk and its free space. Further such errors are not logged";

    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final DiskSpace space;
    private final BooleanSupplier canPack;
    private final Faults faults;
    private final Set<TrackedLog> waiting = ConcurrentHashMap.newKeySet();
    private final Set<String> flagged = ConcurrentHashMap.newKeySet();

    private final Lasting whole = new Lasting();
    private final Lasting unsaved = new Lasting();
    private final Lasting fileless = new Lasting();
    private final Lasting unadjusted = new Lasting();
    private final Lasting unsynced = new Lasting();
    private final Lasting uncleaned = new Lasting();
    private final Lasting uncopied = new Lasting();
    private final Lasting unmoved = new Lasting();
    private final Lasting unflagged = new Lasting();

    /**
     * Creates the JVM's one instance.
     *
     * @param canPack whether this Kafka version supports all hooks that packing needs
     */
    public Disks(HeapState heap, DiskSpace space, BooleanSupplier canPack) {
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
    boolean canPack() {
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
            warn(
                    unmoved,
                    "Tollgate cannot rename its files of packed producers in " + directory + " (" + e + "). Kafka may"
                            + " now delete some that older snapshots need");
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
            warn(
                    unflagged,
                    "Tollgate cannot write " + Path.of(disk, FLAG_FILE) + " (" + e + "). It tries again. Until then, a"
                            + " start needs the mode enforce or pack in server.properties to stay within the heap");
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
            reportUncleaned(log.state(), e);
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
            warn(
                    unsynced,
                    "Tollgate cannot sync its file of packed producers in "
                            + log.state().directory() + " (" + e
                            + "). The older files stay, and the next snapshot tries again");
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
            reportUncleaned(log.state(), e);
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
                warn(
                        uncopied,
                        "Tollgate cannot keep a second file of packed producers in " + directory + ", because the next"
                                + " rolls need that space. If the newest file is lost, or a backup misses it,"
                                + " producers may be forgotten");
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

    private void reportUncleaned(ProducerState state, IOException cause) {
        warn(
                uncleaned,
                "Tollgate cannot shrink or delete its files of packed producers in " + state.directory() + " (" + cause
                        + "). Nothing is lost, and it tries again");
    }

    void reportWhole(Path snapshot, Exception cause) {
        warn(
                whole,
                "Tollgate cannot write its file of packed producers beside " + snapshot + " (" + cause + ")."
                        + " Nothing is lost: that snapshot has all entries, so it may be too large for a start without"
                        + " the agent. The next snapshot tries again");
    }

    void reportEmpty(Path snapshot, IOException cause) {
        warn(
                unsaved,
                "Tollgate cannot write its file of packed producers beside " + snapshot + ", nor all of them into it ("
                        + cause + "). That snapshot stays empty, so Kafka rebuilds the producers from the log when it"
                        + " needs them, which takes longer");
    }

    void reportWithoutFile(Path snapshot, Exception cause) {
        warn(
                fileless,
                "Tollgate cannot write its file of packed producers beside " + snapshot + " (" + cause + "). That"
                        + " snapshot has only the open transactions and the newest producers. Until the next roll or"
                        + " clean stop, a start rebuilds the others from the older segments, so keep those");
    }

    void reportUnadjusted(ProducerState state, IOException cause) {
        warn(
                unadjusted,
                "Tollgate cannot put more producers into the latest snapshot in " + state.directory() + ", or fewer ("
                        + cause + "). A start without the agent may forget more than it must, or run out of memory");
    }

    private void warn(Lasting trouble, String line) {
        if (trouble.isNews(jvm.nowMs())) {
            AgentLog.warn(line + ". " + CHECK_THE_DISK);
        }
    }
}
