package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides whether a disk has enough free space for one of the agent's files. Kafka's files come
 * first: if a producer snapshot does not fit during a recovery, Kafka 4 deletes that segment and
 * all later ones.
 *
 * <p>So the agent leaves <i>disk headroom</i> for Kafka: one more snapshot of each log, and one for
 * each segment that a running recovery has yet to read. A <i>claim</i> reserves the space of a file
 * while it is written. Log directories may share a disk, so the logs and the claims of all
 * directories count against each directory.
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

    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    /** The total bytes of all open claims. */
    private final AtomicLong claimed = new AtomicLong();

    public DiskSpace(Jvm jvm, TrackedLogs logs, Usage usage, SnapshotShares shares) {
        this.jvm = jvm;
        this.logs = logs;
        this.usage = usage;
        this.shares = shares;
    }

    /**
     * Claims disk space for a file. Close the claim when the file is written or deleted.
     *
     * @throws IOException if the file would cut into Kafka's disk headroom
     */
    public Closeable claim(Path directory, long bytes) throws IOException {
        return claim(directory, bytes, headroom());
    }

    /**
     * Claims disk space for the files of a loading log's snapshot. They take the place of Kafka's
     * own snapshot, so they leave only what the running recoveries need, and the minimum headroom.
     */
    Closeable claimInLoad(Path directory, long bytes) throws IOException {
        return claim(directory, bytes, MIN_HEADROOM_BYTES + bytesOfRecoveries());
    }

    /**
     * Claims disk space for a file of a log's store.
     *
     * @param keepsReserve whether the file must also leave space for a second copy of the store,
     *     which the next snapshots and merges need
     */
    Closeable claimForStore(TrackedLog log, long bytes, boolean keepsReserve) throws IOException {
        Path directory = log.state().directory();
        if (log.isLoading()) {
            return claimInLoad(directory, bytes);
        }
        return claim(directory, bytes, headroom() + (keepsReserve ? usage.storeBytes() : 0));
    }

    private Closeable claim(Path directory, long bytes, long headroom) throws IOException {
        // Claim before reading the free space, so that each earlier file counts either as a claim
        // or as used space.
        long ofOthers = claimed.getAndAdd(bytes);
        long free = jvm.freeBytes(directory) - ofOthers;
        if (free - bytes < headroom) {
            claimed.addAndGet(-bytes);
            throw new IOException("it needs " + bytes + " bytes, but only " + Math.max(0, free) + " are free, and "
                    + headroom + " must stay free for Kafka");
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

    /**
     * Whether the disk is so full that logs should write their files one at a time. That is so if
     * the free space beyond Kafka's headroom is less than the heap and the store together.
     */
    boolean isShort(Path directory) {
        return jvm.freeBytes(directory) - headroom() < jvm.heapBytes() + usage.storeBytes();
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
        long ofOthers = logs.loading().stream()
                .filter(other -> other != log)
                .mapToLong(this::bytesToRecover)
                .sum();
        return jvm.freeBytes(log.state().directory()) - ofOthers;
    }

    private static long entriesThatFit(TrackedLog log, long bytes) {
        long blocks = bytes / log.folder().segmentsToRecover() / BLOCK_BYTES;
        return SplitSnapshot.entriesIn(Math.max(1, blocks) * BLOCK_BYTES);
    }

    private long headroom() {
        // Snapshots normally stay below the refusal threshold. In mode observe, they may have all
        // producer state.
        long entries = Math.max(shares.limits().refusalThreshold(), usage.all()) / Limits.ENTRY_BYTES;
        long forEachLog = Math.max(MIN_HEADROOM_BYTES, SplitSnapshot.bytesFor(entries));
        return forEachLog + bytesOfRecoveries();
    }

    private long bytesOfRecoveries() {
        return logs.loading().stream().mapToLong(this::bytesToRecover).sum();
    }

    private long bytesToRecover(TrackedLog log) {
        // A log with packed entries can split its snapshots if whole ones do not fit.
        boolean canSplit = log.size().packedEntries() > 0;
        long entries = canSplit ? Math.min(log.entries(), shares.grantInLoad()) : log.entries();
        long snapshotBytes = SplitSnapshot.bytesFor(entries) + BLOCK_BYTES;
        return log.folder().segmentsToRecover() * snapshotBytes;
    }
}
