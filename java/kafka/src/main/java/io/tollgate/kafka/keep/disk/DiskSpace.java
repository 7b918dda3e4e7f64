package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.DiskUse;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.keep.state.SnapshotShares;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Decides whether a disk has enough free space for one of the agent's files. Kafka's files come
 * first: if a producer snapshot does not fit during a recovery, Kafka 4 deletes that segment and
 * all later ones.
 *
 * <p>So the agent leaves <i>disk headroom</i> for Kafka: one more snapshot of each log, and one for
 * each segment that a running recovery has yet to read. Most files must leave a further {@link
 * Reserve}. A <i>claim</i> reserves the space of a file while it is written.
 *
 * <p>Each disk stands alone. Log directories that share a file system count as one disk.
 */
public final class DiskSpace {
    /** The disk space that even the smallest file takes, in bytes. */
    static final int BLOCK_BYTES = 4_096;
    /** The minimum disk headroom in bytes, for Kafka's indexes and checkpoints. */
    private static final long MIN_HEADROOM_BYTES = 1 << 20;
    /**
     * The size up to which {@link #borrow} always grants a file: {@code free space / 64}. That is
     * small enough for many threads to do so at once.
     */
    private static final int LOAN_DIVISOR = 64;

    /** The free space that a file leaves beside Kafka's headroom. */
    enum Reserve {
        NONE(0),
        /** The packed file that the next roll of each log on the disk will write. */
        ROLLS(1),
        /** Those files, and a merge of each log's store. */
        ROLLS_AND_MERGES(2);

        /** How many copies of all entries on the disk that takes. */
        private final int copies;

        Reserve(int copies) {
            this.copies = copies;
        }
    }

    /** One file system. */
    private static final class Disk {
        /** The total bytes of its open claims. */
        private final AtomicLong claimed = new AtomicLong();
    }

    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;

    /** The disks, by {@link Jvm#diskOf}. */
    @GuardedBy("this")
    private final Map<Long, Disk> disks = new HashMap<>();

    /** The disk of each of Kafka's {@code log.dirs}. */
    @GuardedBy("this")
    private final Map<String, Disk> ofLogDirs = new HashMap<>();

    public DiskSpace(HeapState heap) {
        this.jvm = heap.jvm();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.shares = heap.shares();
    }

    private Disk diskOf(Path directory) {
        // A disk that hangs must not hold up the others, so this asks it without the lock.
        long number = jvm.diskOf(directory);
        synchronized (this) {
            return disks.computeIfAbsent(number, unknown -> new Disk());
        }
    }

    private synchronized Disk diskOf(TrackedLog log) {
        return ofLogDirs.computeIfAbsent(log.state().disk(), logDir -> diskOf(Path.of(logDir)));
    }

    private List<TrackedLog> on(Disk disk, Collection<TrackedLog> some) {
        return some.stream().filter(log -> diskOf(log) == disk).toList();
    }

    /** Returns the use of each disk that has an open log, in the order of their directories. */
    public List<DiskUse> use() {
        return logs.open().stream().collect(Collectors.groupingBy(this::diskOf)).entrySet().stream()
                .map(disk -> useOf(disk.getKey(), disk.getValue()))
                .sorted(Comparator.comparing(DiskUse::directory))
                .toList();
    }

    private DiskUse useOf(Disk disk, List<TrackedLog> open) {
        String directory = open.stream()
                .map(log -> log.state().disk())
                .min(Comparator.naturalOrder())
                .orElseThrow();
        long usedBytes = open.stream()
                .mapToLong(log -> log.size().storeBytes() + log.folder().bytesWithSnapshots())
                .sum();
        return new DiskUse(
                directory, usedBytes, bytesOf(Reserve.ROLLS_AND_MERGES, disk), jvm.freeBytes(Path.of(directory)));
    }

    /**
     * Claims disk space for a file. Close the claim when the file is written or deleted.
     *
     * @throws IOException if the file would cut into Kafka's disk headroom
     */
    public Closeable claim(Path directory, long bytes) throws IOException {
        return claim(directory, bytes, Reserve.NONE);
    }

    /** Claims disk space for a file that must also leave a reserve. */
    Closeable claim(Path directory, long bytes, Reserve reserve) throws IOException {
        return claim(directory, bytes, bytesOf(reserve, diskOf(directory)));
    }

    /**
     * Claims disk space for the files of a log's snapshot. They take the place of Kafka's own
     * snapshot, so they leave only the minimum headroom. In a load they also leave what the running
     * recoveries need. Otherwise they may take whatever a stock broker's snapshot would.
     */
    Closeable claimForSnapshot(TrackedLog log, long bytes) throws IOException {
        long stockBytes = SplitSnapshot.bytesFor(log.state().producers().size());
        long keptBytes = log.isLoading()
                ? MIN_HEADROOM_BYTES + bytesOfRecoveries(diskOf(log))
                : Math.max(0, Math.min(MIN_HEADROOM_BYTES, stockBytes - bytes));
        return claim(log.state().directory(), bytes, keptBytes);
    }

    /** Claims disk space for a file of a log's store. A loading log leaves no reserve. */
    Closeable claimForStore(TrackedLog log, long bytes, Reserve reserve) throws IOException {
        return log.isLoading()
                ? claimForSnapshot(log, bytes)
                : claim(log.state().directory(), bytes, reserve);
    }

    private Closeable claim(Path directory, long bytes, long keptBytes) throws IOException {
        // Claim before reading the free space, so that each earlier file counts either as a claim
        // or as used space.
        AtomicLong claimed = diskOf(directory).claimed;
        long ofOthers = claimed.getAndAdd(bytes);
        long free = jvm.freeBytes(directory) - ofOthers;
        if (free - bytes < keptBytes) {
            claimed.addAndGet(-bytes);
            throw new IOException("it needs " + bytes + " bytes, but only " + Math.max(0, free) + " are free, and "
                    + keptBytes + " must stay free for Kafka");
        }
        return () -> claimed.addAndGet(-bytes);
    }

    /**
     * Claims disk space for a file that replaces other files. A small file may use Kafka's headroom
     * for a moment, because otherwise a nearly full disk could never free the replaced files.
     */
    public Closeable borrow(Path directory, long bytes) throws IOException {
        // Even a tiny file takes a block. A crash leaves the file behind, so that block must not be
        // one of the last, which Kafka's recovery needs.
        boolean isSmall = Math.max(bytes, BLOCK_BYTES) <= jvm.freeBytes(directory) / LOAN_DIVISOR;
        return isSmall ? () -> {} : claim(directory, bytes);
    }

    /** Whether the disk has this reserve free, and so many bytes more. */
    boolean hasRoom(Path directory, long bytes, Reserve reserve) {
        return jvm.freeBytes(directory) - bytes >= bytesOf(reserve, diskOf(directory));
    }

    /**
     * Whether the disk is so full that logs should write their files one at a time. That is so if
     * it lacks room for their next rolls, and for a heap of entries that have yet to load.
     */
    boolean isShort(Path directory) {
        return !hasRoom(directory, jvm.heapBytes(), Reserve.ROLLS);
    }

    /**
     * Returns the maximum number of entries that a snapshot may have, so that all snapshots of this
     * log's recovery fit on the disk. They leave {@link #MIN_HEADROOM_BYTES} free, because the
     * broker stops if it cannot write a checkpoint.
     */
    long maxEntriesInLoad(TrackedLog log) {
        return entriesThatFit(log, freeForRecovery(log) - MIN_HEADROOM_BYTES);
    }

    /**
     * Whether all snapshots of this log's recovery fit on the disk with all entries. They need
     * leave nothing free, because a stock broker would write the same snapshots.
     */
    boolean fitsWholeInLoad(TrackedLog log) {
        return log.state().producers().size() <= entriesThatFit(log, freeForRecovery(log));
    }

    /** Returns the free bytes on a log's disk that the recoveries of other logs do not need. */
    private long freeForRecovery(TrackedLog log) {
        long ofOthers = on(diskOf(log), logs.loading()).stream()
                .filter(other -> other != log)
                .mapToLong(this::bytesToRecover)
                .sum();
        return jvm.freeBytes(log.state().directory()) - ofOthers;
    }

    private static long entriesThatFit(TrackedLog log, long bytes) {
        long blocks = bytes / log.folder().segmentsToRecover() / BLOCK_BYTES;
        return SplitSnapshot.entriesIn(Math.max(1, blocks) * BLOCK_BYTES);
    }

    /** Returns Kafka's headroom on a disk, plus a reserve. */
    private long bytesOf(Reserve reserve, Disk disk) {
        long heapBytes = 0;
        long packedBytes = 0;
        for (TrackedLog log : on(disk, logs.all())) {
            Size size = log.size();
            heapBytes += size.all();
            packedBytes += size.storeBytes() + size.movableBytes() + size.unpackedEntries() * usage.bytesPerEntry();
        }
        // Snapshots normally stay below the refusal threshold. In mode observe, they may have all
        // producer state.
        long entries = Math.max(shares.limits().refusalThreshold(), heapBytes) / Limits.ENTRY_BYTES;
        long ofSnapshots = Math.max(MIN_HEADROOM_BYTES, SplitSnapshot.bytesFor(entries));
        return ofSnapshots + bytesOfRecoveries(disk) + reserve.copies * packedBytes;
    }

    private long bytesOfRecoveries(Disk disk) {
        return on(disk, logs.loading()).stream().mapToLong(this::bytesToRecover).sum();
    }

    private long bytesToRecover(TrackedLog log) {
        // A log with packed entries can split its snapshots if whole ones do not fit.
        boolean canSplit = log.size().packedEntries() > 0;
        long entries = canSplit ? Math.min(log.entries(), shares.grantInLoad()) : log.entries();
        long snapshotBytes = SplitSnapshot.bytesFor(entries) + BLOCK_BYTES;
        return log.folder().segmentsToRecover() * snapshotBytes;
    }
}
