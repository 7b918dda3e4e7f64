package io.tollgate.kafka.keep.snapshot;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.FileParts;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import io.tollgate.kafka.store.file.KafkaSnapshot.Link;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileWriter;
import io.tollgate.kafka.store.file.TooNewException;
import io.tollgate.kafka.store.map.ImmutableEntries;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The agent's files in one log's directory. The agent keeps Kafka's producer snapshots small, and
 * puts the other entries into a <i>packed file</i> ({@link PackedFile}), named {@code
 * OFFSET.tollgate}, to which the snapshot <i>links</i>. An older packed file may hold only what
 * differs from a newer one, its <i>base</i>.
 *
 * <p>Kafka's threads write and load snapshots here, and hold this object's monitor meanwhile. The
 * <i>cleaner</i> ({@link PackedFileCleaner}) shrinks and deletes packed files, normally on another
 * thread. It holds the monitor only to list, create, rename or delete a file, and never while it
 * waits for a sync.
 */
public final class PackedFolder {
    /**
     * A listing of the directory, from which the cleaner works. {@code version} is the folder's
     * count of reused file names at that time, by which {@link #isCurrent} detects an outdated
     * listing.
     */
    record View(Listing listing, long version) {}

    /** A quick operation on the directory, such as a rename, that runs under a lock. */
    public interface Change<T> {
        T make() throws IOException;
    }

    /** Writes a snapshot to a path, and syncs it. */
    private interface SnapshotWriter {
        void writeTo(Path file) throws IOException;
    }

    /**
     * Thrown when the cleaner tries to change the directory, but its listing of the directory
     * ({@link View}) is outdated.
     */
    static final class OutdatedException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** Supplies the directory's current path. Kafka renames it to move or delete the partition. */
    private final Supplier<Path> directory;
    /**
     * The packed files that Kafka's next flush of the log has to sync. The set has at most one for
     * each segment roll since the last flush.
     */
    private final Set<FileId> unsynced = ConcurrentHashMap.newKeySet();
    /**
     * The packed files whose sync has failed, and which therefore must not become a base. A file
     * leaves the set when it is deleted.
     */
    private final Set<FileId> syncFailed = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private volatile boolean mayHaveFiles;
    /** The cached result of {@link #segmentsToRecover()}, or 0 before the first call. */
    private volatile int segmentsToRecover;

    /** The offset of the last snapshot that was noted as lacking its packed file, or -1. */
    private volatile long lostOffset = -1;

    private volatile long bytes;
    private volatile long snapshotBytes;

    /**
     * A counter of the times that a file name was reused for a new file. Each reuse outdates all
     * earlier listings of the directory ({@link View}).
     */
    @GuardedBy("this")
    private long version;

    /**
     * The highest offset to which a flush has moved the log's recovery point, or is about to move
     * it. It is -1 before the first flush.
     */
    @GuardedBy("this")
    private long flushedOffset = -1;

    @GuardedBy("this")
    private boolean isClosed;

    public PackedFolder(Supplier<Path> directory) {
        this.directory = directory;
    }

    /**
     * Lists the directory, and returns whether it contains any packed file. Call it after a
     * restart, to find the files of earlier runs.
     */
    public boolean findFiles() throws IOException {
        try {
            return !view().listing().packed().isEmpty();
        } catch (NoSuchFileException renamed) {
            return false;
        }
    }

    /**
     * Protects the packed files if the broker crashed during a segment swap of log compaction.
     * Kafka completes the swap at startup, and deletes each file that is named after an offset in
     * the swapped segments. But older snapshots may still need such a packed file as their base. So
     * all packed files get {@linkplain Listing#displaced names that Kafka ignores}. Call this
     * before Kafka loads the log.
     */
    public static void keepThroughSwap(Path directory) throws IOException {
        String[] swapped = directory.toFile().list((parent, name) -> name.endsWith(".log.swap"));
        if (swapped == null || swapped.length == 0) {
            return;
        }
        for (Path file : Listing.of(directory).packed()) {
            if (Files.isRegularFile(file)) {
                tryDisplace(file);
            }
        }
    }

    /**
     * Returns the number of segments that a recovery of this log has yet to replay, and at least 1.
     * Kafka writes one snapshot for each of them. The result is cached, and stays right because a
     * recovery creates a new {@code PackedFolder} for each segment.
     */
    public int segmentsToRecover() {
        if (segmentsToRecover == 0) {
            try {
                segmentsToRecover = Math.max(1, Listing.of(directory.get()).segmentsAfterSnapshots());
            } catch (IOException e) {
                // Kafka lists the directory before each segment too, so its recovery will fail.
                return 1;
            }
        }
        return segmentsToRecover;
    }

    /**
     * Whether the directory may have files of the agent: true if the last listing found one, or if
     * this object has written one since.
     */
    public boolean mayHaveFiles() {
        return mayHaveFiles;
    }

    /**
     * Writes a snapshot with the entries that the {@link Selection} has chosen, and a packed file
     * if it has left any out. If this method fails, it deletes the packed
     * file again.
     *
     * @param number a random number, which ties the packed file to this snapshot
     * @param sync whether to force both files to the disk. If false, the caller has to call {@link
     *     #sync} before the log's recovery point moves
     */
    public synchronized void write(Path snapshot, Selection selection, int number, boolean sync) throws IOException {
        write(snapshot, Listing.offsetOf(snapshot), selection, number, sync);
    }

    private void write(Path snapshot, long offset, Selection selection, int number, boolean sync) throws IOException {
        if (selection.leftOut() == 0) {
            KafkaSnapshot.write(snapshot, null, selection.chosen(), sync);
            return;
        }
        FileId id = new FileId(offset, number);
        Path file = Listing.packed(snapshot.getParent(), id.offset());
        // If the flush for this offset has already run, nothing would sync the packed file later.
        // But a recovery loads the snapshot at the recovery point, if it survives a power failure.
        boolean syncsFile = sync || offset <= flushedOffset;
        mayHaveFiles = true;
        freeName(file, id);
        PackedFileWriter out = new PackedFileWriter(file);
        try {
            try (out) {
                selection.writeFile(out);
                out.finish(id, null, syncsFile);
            }
            KafkaSnapshot.write(snapshot, linkOf(selection, number, true), selection.chosen(), sync);
        } catch (IOException | RuntimeException e) {
            deleteQuietly(file, e);
            throw e;
        }
        if (!syncsFile) {
            unsynced.add(id);
        }
    }

    /**
     * Frees this name for a new packed file. After a truncation or a crash, an old file may have
     * the name, and may still be needed as a base. So that file is renamed.
     *
     * @param id the new file's ID. An unreadable old file gets a name that differs from it
     */
    private void freeName(Path file, FileId id) throws IOException {
        if (Files.isRegularFile(file)) {
            version++;
            if (!tryDisplace(file)) {
                Files.move(file, Listing.displaced(file.getParent(), new FileId(id.offset(), ~id.number())));
            }
        }
    }

    /**
     * Renames a packed file to {@code OFFSET-RANDOM.tollgate}. Returns false, and does nothing, if
     * the file is damaged or comes from a newer release.
     */
    private static boolean tryDisplace(Path file) throws IOException {
        try {
            Files.move(
                    file,
                    Listing.displaced(file.getParent(), PackedFile.open(file).id()));
            return true;
        } catch (DamagedException | TooNewException e) {
            return false;
        }
    }

    private static Link linkOf(Selection selection, int number, boolean hasFile) {
        int leftOut = (int) Math.min(Integer.MAX_VALUE, selection.leftOut());
        return new Link(number, leftOut, Math.max(0, selection.newestMs()), hasFile);
    }

    /**
     * Writes a snapshot with the chosen entries, whose packed file finds no space. A load then
     * misses that file, and lets Kafka replay the log from an older snapshot.
     */
    public synchronized void writeWithoutFile(Path snapshot, Selection selection, int number, boolean sync)
            throws IOException {
        KafkaSnapshot.write(snapshot, linkOf(selection, number, false), selection.chosen(), sync);
        noteLost(Listing.offsetOf(snapshot));
    }

    /** Notes that the snapshot at this offset has no usable packed file. */
    public void noteLost(long offset) {
        lostOffset = offset;
    }

    /** Whether the snapshot at this offset exists, and is known to lack its packed file. */
    public boolean isLostAt(long offset) {
        return offset == lostOffset && Files.exists(Listing.snapshot(directory.get(), offset));
    }

    private static void deleteQuietly(Path file, Exception cause) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /**
     * Writes one snapshot with all entries and no packed file, as Kafka would without the agent.
     */
    public synchronized void writeWhole(Path snapshot, ImmutableEntries entries, boolean sync) throws IOException {
        KafkaSnapshot.write(snapshot, null, entries.all(), sync);
    }

    /**
     * Leaves a snapshot without a byte, for entries that cannot be saved. It takes no disk space,
     * and Kafka discards it as corrupt.
     */
    public static void leaveEmpty(Path snapshot) throws IOException {
        try (FileChannel file = FileChannel.open(snapshot, CREATE, WRITE, TRUNCATE_EXISTING)) {
            file.force(true);
        }
    }

    /** Whether the snapshot at this offset exists, and was {@linkplain #leaveEmpty left empty}. */
    public boolean isEmptyAt(long offset) {
        File snapshot = Listing.snapshot(directory.get(), offset).toFile();
        return snapshot.isFile() && snapshot.length() == 0;
    }

    /** Returns the snapshot at this offset, or null if there is none in a format that is known. */
    public SplitSnapshot snapshotAt(long offset) throws IOException {
        Path snapshot = Listing.snapshot(directory.get(), offset);
        return Files.exists(snapshot) ? SplitSnapshot.open(snapshot) : null;
    }

    /**
     * Writes an existing snapshot again, with another division of its entries between Kafka's file
     * and the packed file. After a crash, either the old pair of files or the new one exists.
     *
     * @param number a random number, which ties the packed file to this snapshot
     */
    public synchronized void replace(long offset, Selection selection, int number) throws IOException {
        replace(offset, temporary -> write(temporary, offset, selection, number, true));
    }

    /**
     * Writes an existing snapshot again, with all entries. A crash leaves the old or the new one.
     */
    public synchronized void replaceWithWhole(long offset, ImmutableEntries entries) throws IOException {
        replace(offset, temporary -> writeWhole(temporary, entries, true));
    }

    private void replace(long offset, SnapshotWriter writer) throws IOException {
        Path snapshot = Listing.snapshot(directory.get(), offset);
        Path temporary = Listing.temporary(snapshot.getParent());
        // The cleaner may still have an earlier temporary file open, and must not rename this one.
        version++;
        Files.deleteIfExists(temporary);
        try {
            writer.writeTo(temporary);
            Files.move(temporary, snapshot, StandardCopyOption.ATOMIC_MOVE);
            lostOffset = -1;
            FileParts.sync(snapshot.getParent());
        } catch (IOException e) {
            deleteQuietly(temporary, e);
            throw e;
        }
    }

    /**
     * Syncs the packed files that were written without a sync. If two threads call this at once,
     * both sync the files, so neither returns before they are on the disk.
     *
     * @param offset the offset to which the log's recovery point is about to move
     * @return whether any file needed a sync
     */
    public boolean sync(long offset) throws IOException {
        // A concurrent write either sees this offset, or has already added its file to unsynced.
        synchronized (this) {
            flushedOffset = Math.max(flushedOffset, offset);
        }
        boolean hadAny = false;
        IOException failure = null;
        for (FileId id : unsynced) {
            hadAny = true;
            try {
                FileParts.sync(Listing.packed(directory.get(), id.offset()));
            } catch (NoSuchFileException e) {
                // The file has been deleted with its snapshot.
            } catch (IOException e) {
                syncFailed.add(id);
                failure = e;
            }
            unsynced.remove(id);
        }
        if (failure != null) {
            throw failure;
        }
        return hadAny;
    }

    /** Whether a packed file counts as synced: no sync of it is pending, and none has failed. */
    boolean isDurable(FileId id) {
        // The order matters: a failed sync adds the ID to syncFailed before it removes it from
        // unsynced.
        return !unsynced.contains(id) && !syncFailed.contains(id);
    }

    /** Notes that the cleaner has deleted this packed file, or replaced it with a synced one. */
    void needsNoSync(FileId id) {
        unsynced.remove(id);
        syncFailed.remove(id);
    }

    /**
     * Stops all further changes by the cleaner. Kafka may then delete the directory, which would
     * fail if another thread changed it meanwhile.
     */
    public synchronized void close() {
        isClosed = true;
    }

    /** Returns the size in bytes of the packed files, as of the latest {@link #measure}. */
    public long bytes() {
        return bytes;
    }

    /** Returns those bytes, plus those of Kafka's snapshots if there is any packed file. */
    public long bytesWithSnapshots() {
        return bytes + snapshotBytes;
    }

    /** Reads the size of the packed files and of the snapshots. */
    public void measure() {
        bytes = bytesOf(".tollgate");
        snapshotBytes = bytes == 0 ? 0 : bytesOf(".snapshot");
    }

    private long bytesOf(String suffix) {
        File[] files = directory.get().toFile().listFiles((parent, name) -> name.endsWith(suffix));
        return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
    }

    /** Lists the directory. */
    synchronized View view() throws IOException {
        Listing listing = Listing.of(directory.get());
        mayHaveFiles = !listing.packed().isEmpty() || Files.exists(Listing.temporary(listing.directory()));
        return new View(listing, version);
    }

    /**
     * Whether the cleaner may still act on this listing of the directory. It may, unless this
     * object was closed, the directory was renamed, or a file name was reused since the listing.
     */
    synchronized boolean isCurrent(View view) {
        return !isClosed && view.version == version && view.listing.directory().equals(directory.get());
    }

    /**
     * Runs a file operation of the cleaner under the monitor, and returns its result. {@code view}
     * is the listing of the directory on which the cleaner has based that operation.
     *
     * @throws OutdatedException if that listing is outdated. Nothing is changed in that case
     */
    synchronized <T> T change(View view, Change<T> change) throws IOException {
        if (!isCurrent(view)) {
            throw new OutdatedException();
        }
        return change.make();
    }
}
