package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides whether the agent may begin a file. Kafka's files come first: if a snapshot finds no room
 * in a recovery, Kafka 4 deletes that segment and all later ones.
 *
 * <p>Kafka's <i>headroom</i> is a further snapshot of each log, and one for each segment that a
 * running recovery has yet to read. Log directories may share a disk, so the logs and the
 * unfinished files of all directories count against each.
 */
public final class DiskSpace {
    /** Even the smallest file takes so much of a disk. */
    static final int BLOCK_BYTES = 4_096;
    /** For Kafka's indexes and checkpoints. */
    private static final long MIN_HEADROOM_BYTES = 1 << 20;
    /** With this part of the free space for each, 32 threads still leave half of it. */
    private static final int LOAN_DIVISOR = 64;

    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    /** The sizes that the unfinished files will have. */
    private final AtomicLong claimed = new AtomicLong();

    public DiskSpace(Jvm jvm, TrackedLogs logs, Usage usage, SnapshotShares shares) {
        this.jvm = jvm;
        this.logs = logs;
        this.usage = usage;
        this.shares = shares;
    }

    /**
     * Close the claim when the file is written or deleted.
     *
     * @throws IOException if so many bytes would cut into Kafka's headroom
     */
    public Closeable claim(Path directory, long bytes) throws IOException {
        return claim(directory, bytes, headroom());
    }

    /**
     * A claim for the snapshot of an open log. Kafka loses nothing to files that take the place of
     * its own snapshot, if that would fit and they are no larger. They leave the least headroom.
     *
     * @param stockBytes the size of the snapshot that Kafka would write without the agent
     */
    Closeable claimAtRoll(Path directory, long bytes, long stockBytes) throws IOException {
        if (bytes > stockBytes || stockBytes > jvm.freeBytes(directory)) {
            return claim(directory, bytes);
        }
        return claim(directory, bytes, MIN_HEADROOM_BYTES + bytesOfRecoveries());
    }

    private Closeable claim(Path directory, long bytes, long headroom) throws IOException {
        // Before the look at the disk, so that each earlier file counts here or there.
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
     * A claim for a file that replaces others. A small one may use the headroom for a moment,
     * because otherwise a nearly full disk would never get the room of those others back.
     */
    public Closeable borrow(Path directory, long bytes) throws IOException {
        return bytes <= jvm.freeBytes(directory) / LOAN_DIVISOR ? () -> {} : claim(directory, bytes);
    }

    /** If not, all logs can write a file at once, because their entries fit into the heap. */
    boolean isShort(Path directory) {
        return jvm.freeBytes(directory) - headroom() < jvm.heapBytes();
    }

    /**
     * How many entries a snapshot may have, so that all snapshots of this log's recovery fit on the
     * disk. They leave {@link #MIN_HEADROOM_BYTES} free, because the broker stops if it cannot
     * write a checkpoint.
     *
     * <p>A log without packed entries may use those bytes if its whole snapshots then fit. A stock
     * broker would write the same files, and smaller ones would forget producers that it keeps.
     */
    long maxEntriesInLoad(TrackedLog log) {
        long ofOthers = logs.loading().stream()
                .filter(other -> other != log)
                .mapToLong(this::bytesToRecover)
                .sum();
        long free = jvm.freeBytes(log.state().directory()) - ofOthers;
        ProducerMap<?> producers = log.state().producers();
        boolean isAsInStock = producers.packed().isEmpty() && producers.size() <= entriesThatFit(log, free);
        return entriesThatFit(log, isAsInStock ? free : free - MIN_HEADROOM_BYTES);
    }

    private static long entriesThatFit(TrackedLog log, long bytes) {
        long blocks = bytes / log.folder().segmentsToRecover() / BLOCK_BYTES;
        return SplitSnapshot.entriesIn(Math.max(1, blocks) * BLOCK_BYTES);
    }

    private long headroom() {
        // The snapshots keep within the first. In mode observe, they may have all state.
        long entries = Math.max(shares.limits().refusalThreshold(), usage.all()) / Limits.ENTRY_BYTES;
        long forEachLog = Math.max(MIN_HEADROOM_BYTES, SplitSnapshot.bytesFor(entries));
        return forEachLog + bytesOfRecoveries();
    }

    private long bytesOfRecoveries() {
        return logs.loading().stream().mapToLong(this::bytesToRecover).sum();
    }

    private long bytesToRecover(TrackedLog log) {
        long snapshotBytes = SplitSnapshot.bytesFor(shares.entriesOf(log.state())) + BLOCK_BYTES;
        return log.folder().segmentsToRecover() * snapshotBytes;
    }
}
