package io.tollgate.kafka.pack;

import io.tollgate.kafka.pack.KafkaSnapshot.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The agent's files in one log's directory. Kafka's threads write and load snapshots there, and
 * {@link PackedFileCleaner} shrinks and deletes files: in the background, or between the writes of a load.
 *
 * <p>Kafka's threads hold this object's monitor while they write or load. The tidying holds it only
 * to list, create, rename or delete a file, and never while it waits for a sync.
 */
public final class PackedFolder {
    /** What a tidying has found, and for how long that holds. */
    record View(Listing listing, long version) {}

    /** A short change of the directory. */
    interface Change<T> {
        T make() throws IOException;
    }

    /** The directory is no longer as a tidying has found it. */
    static final class OutdatedException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    /** Kafka renames a directory when its partition moves or is deleted. */
    private final Supplier<Path> directory;
    /** The files that Kafka's next flush has to sync. Bounded by the rolls between two flushes. */
    private final Set<FileId> unsynced = ConcurrentHashMap.newKeySet();
    /** Their sync has failed, so no other file may rely on them. Bounded by the files. */
    private final Set<FileId> syncFailed = ConcurrentHashMap.newKeySet();

    private volatile boolean mayHaveFiles;
    /** 0 until somebody has asked. */
    private volatile int segmentsToRecover;
    // Guarded by this:
    /** Grows when a name gets another meaning. */
    private long version;

    /** Kafka's recovery point is not beyond this, as far as a flush has moved it. */
    private long flushedOffset = -1;

    private boolean isClosed;

    public PackedFolder(Supplier<Path> directory) {
        this.directory = directory;
    }

    /** Looks for the files of earlier runs. */
    public boolean findFiles() throws IOException {
        try {
            return !view().listing().packed().isEmpty();
        } catch (NoSuchFileException renamed) {
            return false;
        }
    }

    /**
     * After a crash within the log cleaner's swap, Kafka deletes each file whose name is an offset
     * of the swapped segments. Older snapshots may need those as bases, so they get their other
     * name. Call it before Kafka loads the log.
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
     * For a log that is being loaded: how many snapshots Kafka may still write, and at least one.
     * It counts only once, because each segment of a recovery gets a new object of this class.
     */
    public int segmentsToRecover() {
        if (segmentsToRecover == 0) {
            try {
                segmentsToRecover = Math.max(1, Listing.of(directory.get()).segmentsAfterSnapshots());
            } catch (IOException e) {
                // Kafka lists the directory before each segment, so it will get no further either.
                return 1;
            }
        }
        return segmentsToRecover;
    }

    /** As far as this object has written or found any. */
    public boolean mayHaveFiles() {
        return mayHaveFiles;
    }

    /**
     * Writes a snapshot, and a packed file if it does not have all entries. If this fails, no part
     * of that file stays.
     *
     * @param number a random one, which ties the two together
     * @param sync if false, the caller has to {@link #sync} before the log's recovery point moves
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
        // A recovery loads the snapshot at the recovery point, if a power failure has spared it.
        boolean syncsFile = sync || offset <= flushedOffset;
        mayHaveFiles = true;
        freeName(file);
        PackedFileWriter out = new PackedFileWriter(file);
        try {
            try (out) {
                selection.writeOthers(out);
                out.finish(id, null, syncsFile);
            }
            KafkaSnapshot.write(snapshot, linkOf(selection, number), selection.chosen(), sync);
        } catch (IOException | RuntimeException e) {
            deleteQuietly(file, e);
            throw e;
        }
        if (!syncsFile) {
            unsynced.add(id);
        }
    }

    /** After a truncation or a crash, the file with this name may be the base of an older one. */
    private void freeName(Path file) throws IOException {
        if (Files.isRegularFile(file)) {
            version++;
            if (!tryDisplace(file)) {
                Files.delete(file);
            }
        }
    }

    /** @return false if its header does not say which file it is */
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

    private static Link linkOf(Selection selection, int number) {
        return new Link(
                number, (int) Math.min(Integer.MAX_VALUE, selection.leftOut()), Math.max(0, selection.newestMs()));
    }

    private static void deleteQuietly(Path file, Exception cause) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /** Writes the snapshot that Kafka would have written without the agent. */
    public synchronized void writeWhole(Path snapshot, ImmutableEntries entries, boolean sync) throws IOException {
        KafkaSnapshot.write(snapshot, null, entries.all(), sync);
    }

    /** Writes only Kafka's part. A load then finds that the packed file is missing. */
    public synchronized void writeWithoutFile(Path snapshot, Selection selection, int number, boolean sync)
            throws IOException {
        KafkaSnapshot.write(snapshot, linkOf(selection, number), selection.chosen(), sync);
    }

    /** @return null if the log has no snapshot at this offset that the agent can read */
    public SplitSnapshot snapshotAt(long offset) throws IOException {
        Path snapshot = Listing.snapshot(directory.get(), offset);
        return Files.exists(snapshot) ? SplitSnapshot.open(snapshot) : null;
    }

    /**
     * Writes a snapshot anew. After a crash, the old one or the new one is there, with its file.
     */
    public synchronized void replace(SplitSnapshot snapshot, Selection selection, int number) throws IOException {
        Path temporary = Listing.temporary(snapshot.path().getParent());
        // A tidying may still have the old one open.
        version++;
        Files.deleteIfExists(temporary);
        try {
            write(temporary, snapshot.offset(), selection, number, true);
            Files.move(temporary, snapshot.path(), StandardCopyOption.ATOMIC_MOVE);
            FileParts.sync(snapshot.path().getParent());
        } catch (IOException e) {
            deleteQuietly(temporary, e);
            throw e;
        }
    }

    /**
     * Syncs the files that were written without a sync. A second thread that calls it meanwhile
     * syncs them, too, so neither returns early.
     *
     * @param offset where the log's recovery point is about to move
     * @return whether there were any
     */
    public boolean sync(long offset) throws IOException {
        // A write at the same time either sees this offset, or has noted its file by then.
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
                // It has gone with its snapshot.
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

    /** Whether the file is on the disk, as far as this object knows. */
    boolean isDurable(FileId id) {
        // In this order, because a failed sync adds to the second set before it leaves the first.
        return !unsynced.contains(id) && !syncFailed.contains(id);
    }

    void deleted(FileId id) {
        syncFailed.remove(id);
    }

    /** Kafka may now delete the directory, and fails if another thread changes it meanwhile. */
    public synchronized void close() {
        isClosed = true;
    }

    synchronized View view() throws IOException {
        Listing listing = Listing.of(directory.get());
        mayHaveFiles = !listing.packed().isEmpty() || Files.exists(Listing.temporary(listing.directory()));
        return new View(listing, version);
    }

    synchronized boolean isCurrent(View view) {
        return !isClosed && view.version == version && view.listing.directory().equals(directory.get());
    }

    /** @throws OutdatedException if the view no longer holds. Nothing was changed then */
    synchronized <T> T change(View view, Change<T> change) throws IOException {
        if (!isCurrent(view)) {
            throw new OutdatedException();
        }
        return change.make();
    }
}
