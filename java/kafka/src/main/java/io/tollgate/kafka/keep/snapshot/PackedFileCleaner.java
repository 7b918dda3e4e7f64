package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.keep.snapshot.PackedFolder.View;
import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.FileParts;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileReader;
import io.tollgate.kafka.store.file.PackedFileWriter;
import io.tollgate.kafka.store.file.Rewrite;
import io.tollgate.kafka.store.file.TooNewException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * One round of cleaning, which keeps a log's packed files small. The agent keeps Kafka's producer
 * snapshots small, and puts the other entries into a <i>packed file</i> ({@link PackedFile}). The
 * snapshot <i>links</i> to that file, and the link has an upper bound on the file's timestamps.
 *
 * <p>Each packed file begins as a <i>full file</i>, which needs no other. A round does this:
 *
 * <ul>
 *   <li>It deletes the files of which it knows that no snapshot needs them.
 *   <li>It empties the files whose entries have all expired.
 *   <li>It turns each older full file into a <i>delta file</i>, which has only what differs from
 *       the next newer file, its <i>base</i>.
 *   <li>It keeps the file of a {@link Fallback} full.
 *   <li>It <i>trims</i> a full file if most of its entries have expired. That rewrites the file
 *       without them.
 *   <li>It shrinks the {@link OldSnapshots}.
 * </ul>
 *
 * <p>Each step replaces one file by a rename, after the new file and its base are on the disk. So
 * after a crash or an error, each snapshot still has all its entries. The cleaner keeps no state
 * between rounds, so it also cleans up after a broker that ran without the agent.
 *
 * <p>Only the thread that calls {@link #run(PackedFolder, Log, Space, long, long)} uses an
 * instance.
 */
public final class PackedFileCleaner {
    /** The current producer state of the log whose files are cleaned. */
    public interface Log {
        /** Returns the number of producer entries that the log has now. */
        long entries();

        /** Returns the offset from which Kafka would recover the log after a crash. */
        long storedRecoveryPoint();

        /** Makes a change while Kafka can neither read, write nor delete a snapshot of the log. */
        void whileLocked(PackedFolder.Change<?> change) throws IOException;
    }

    /** Grants the cleaner disk space for the files that it writes. */
    public interface Space {
        /**
         * Reserves disk space for a new file in this directory, until the result is closed.
         *
         * @throws IOException if the disk cannot spare that space now
         */
        Closeable claim(Path directory, long bytes) throws IOException;

        /**
         * Whether the disk can spare a second full file for long.
         *
         * @param newBytes the size of that file, or 0 if it exists already
         */
        boolean hasRoomForFallback(long newBytes);
    }

    /**
     * The threshold for trimming: a full file must have more than twice as many entries as
     * its log has now.
     */
    private static final int TRIM_FACTOR = 2;

    private final PackedFolder folder;
    private final View view;
    private final Log log;
    private final Space space;
    private final long nowMs;
    private final long expirationMs;
    /** The packed files in the directory that have a valid header. */
    private final Map<FileId, PackedFile> files = new HashMap<>();
    /** The packed files that a snapshot links to, the oldest first. */
    private final NavigableSet<FileId> linked =
            new TreeSet<>(Comparator.comparingLong(FileId::offset).thenComparingInt(FileId::number));
    /** The split snapshots that have a file with their offset in its name. */
    private final Map<FileId, SplitSnapshot> snapshots = new HashMap<>();
    /** The packed files whose entries have all expired, according to their snapshot's link. */
    private final Set<FileId> expired = new HashSet<>();
    /** The files whose header is damaged, or in the format of a later release. */
    private final List<Path> unreadable = new ArrayList<>();

    /**
     * The lowest offset of a snapshot that may need packed files, although the cleaner cannot tell
     * which. A base is newer than its delta file, so all files from that offset on must stay.
     */
    private long unknownFrom = Long.MAX_VALUE;

    private PackedFileCleaner(PackedFolder folder, View view, Log log, Space space, long nowMs, long expirationMs) {
        this.folder = folder;
        this.view = view;
        this.log = log;
        this.space = space;
        this.nowMs = nowMs;
        this.expirationMs = expirationMs;
    }

    /**
     * Runs one round of cleaning. The caller must hold no log's lock, and must not run two rounds
     * on one folder at a time.
     *
     * @throws IOException if the disk has failed or is nearly full. No entry is lost in that case
     */
    public static void run(PackedFolder folder, Log log, Space space, long nowMs, long expirationMs)
            throws IOException {
        View view = null;
        try {
            view = folder.view();
            new PackedFileCleaner(folder, view, log, space, nowMs, expirationMs).run();
        } catch (NoSuchFileException e) {
            // Kafka has renamed the directory.
        } catch (IOException | DamagedException e) {
            // An outdated round may fail silently: the write that outdated it requests the next
            // one.
            if (view == null || folder.isCurrent(view)) {
                throw e instanceof IOException ofDisk ? ofDisk : new IOException(e.getMessage(), e);
            }
        }
    }

    private void run() throws IOException {
        if (!view.listing().unknownSnapshots().isEmpty()) {
            throw new IOException(
                    "the name of " + view.listing().unknownSnapshots().get(0) + " has an unknown form");
        }
        for (Path path : view.listing().packed()) {
            examine(path);
        }
        // Delete first, because on a full disk the other steps need that space.
        deleteUnneeded();
        emptyExpired();
        try {
            mergeOrphanedBases();
        } finally {
            // These two steps free disk space, so they also run if the merge has found too little.
            deleteUnneeded();
            shrinkFilesAndSnapshots();
        }
    }

    private void shrinkFilesAndSnapshots() throws IOException {
        try {
            shrink();
        } finally {
            new OldSnapshots(folder, view, log, space).shrink(linked.stream().map(snapshots::get));
        }
    }

    /**
     * Reads a packed file's header, and records whether a snapshot links to the file, whether it
     * has expired, and whether it is unreadable.
     */
    private void examine(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        SplitSnapshot snapshot = splitAt(Listing.offsetOf(path));
        FileId wanted = snapshot == null ? null : snapshot.fileId();
        if (wanted != null) {
            snapshots.put(wanted, snapshot);
            if (!snapshot.needsFile(nowMs, expirationMs)) {
                expired.add(wanted);
            }
        }
        try {
            PackedFile file = PackedFile.open(path);
            files.put(file.id(), file);
            if (file.id().equals(wanted)) {
                linked.add(file.id());
            }
        } catch (DamagedException | TooNewException e) {
            unreadable.add(path);
            if (wanted != null && !expired.contains(wanted)) {
                unknownFrom = Math.min(unknownFrom, wanted.offset());
            }
        }
    }

    /** Returns the snapshot at this offset if it exists and links to a file, and otherwise null. */
    private SplitSnapshot splitAt(long offset) throws IOException {
        if (!view.listing().snapshots().contains(offset)) {
            return null;
        }
        try {
            Path path = Listing.snapshot(view.listing().directory(), offset);
            SplitSnapshot snapshot = SplitSnapshot.open(path);
            if (snapshot == null && Files.size(path) >= SplitSnapshot.bytesFor(0)) {
                // Its version is unknown, and it is large enough for a link.
                unknownFrom = Math.min(unknownFrom, offset);
            }
            return snapshot != null && snapshot.isSplit() ? snapshot : null;
        } catch (NoSuchFileException deletedMeanwhile) {
            return null;
        }
    }

    /** Deletes each file that no snapshot needs, neither as its own file nor as a base. */
    private void deleteUnneeded() throws IOException {
        Set<FileId> needed = new HashSet<>();
        for (FileId id : linked) {
            for (PackedFile file = files.get(id); file != null && needed.add(file.id()); ) {
                FileId base = file.base();
                file = files.get(base);
                if (file == null && base != null && !expired.contains(id) && isUnreadableAt(base.offset())) {
                    unknownFrom = Math.min(unknownFrom, base.offset());
                }
            }
        }
        for (PackedFile file : List.copyOf(files.values())) {
            if (!needed.contains(file.id()) && file.id().offset() < unknownFrom) {
                delete(file.path());
                files.remove(file.id());
                folder.needsNoSync(file.id());
            }
        }
        for (Path path : List.copyOf(unreadable)) {
            if (Listing.offsetOf(path) < unknownFrom) {
                delete(path);
                unreadable.remove(path);
            }
        }
        delete(Listing.temporary(view.listing().directory()));
    }

    private boolean isUnreadableAt(long offset) {
        return unreadable.stream().anyMatch(path -> Listing.offsetOf(path) == offset);
    }

    private void delete(Path path) throws IOException {
        folder.change(view, () -> Files.deleteIfExists(path));
    }

    /**
     * Empties the files whose entries have all expired. They are not deleted, because the next
     * startup may have a longer expiration, and would then report them as missing.
     */
    private void emptyExpired() throws IOException {
        for (FileId id : expired) {
            PackedFile file = files.get(id);
            if (file == null) {
                // The file is damaged, or another file has taken its usual name.
                write(Listing.displaced(view.listing().directory(), id), id, null, out -> {});
                linked.add(id);
            } else if (!file.isFull() || file.entries() > 0) {
                replace(file, null, out -> {});
            }
        }
    }

    /**
     * Merges each base that no snapshot links to into the delta files that depend on it, so that
     * the base can be deleted. A base loses its snapshot in a truncation, recovery or compaction.
     */
    private void mergeOrphanedBases() throws IOException {
        for (FileId id : linked) {
            PackedFile file = files.get(id);
            PackedFile base = files.get(file.base());
            while (base != null && !linked.contains(base.id()) && isIntact(file) && isIntact(base)) {
                file = replace(file, base.base(), Rewrite.withBase(file, base, this::isLive));
                base = files.get(file.base());
            }
        }
    }

    /**
     * Turns the full files that are synced to the disk into delta files, except the newest and the
     * fallback's. Trims those two if they have far more entries than their log.
     */
    private void shrink() throws IOException {
        List<PackedFile> full = fullFiles();
        Fallback fallback = new Fallback(folder, view.listing(), snapshots, space, nowMs, expirationMs);
        PackedFile kept = fallback.among(full);
        // Reading a large file takes long, so do that only if another is to rely on it.
        if (full.size() > (kept == null ? 1 : 2)) {
            full = intactOnes(full);
            kept = fallback.among(full);
        }
        for (int i = 0; i < full.size(); i++) {
            PackedFile file = full.get(i);
            if (file != kept && i + 1 < full.size()) {
                PackedFile base = full.get(i + 1);
                // An earlier broker process may have ended before it synced the new base.
                FileParts.sync(base.path());
                replace(file, base.id(), Rewrite.delta(file, base, this::isLive));
            } else if (needsTrim(file) && isIntact(file)) {
                replace(file, null, Rewrite.trimmed(file, this::isLive));
            }
        }
        if (kept == null && !full.isEmpty()) {
            restore(fallback, files.get(full.get(full.size() - 1).id()));
        }
    }

    /** Returns the full files that have entries and are synced, the oldest first. */
    private List<PackedFile> fullFiles() throws IOException {
        List<PackedFile> full = new ArrayList<>();
        for (FileId id : linked) {
            PackedFile file = files.get(id);
            if (!file.isSorted()) {
                emptyIfExpired(file);
            } else if (file.isFull() && file.entries() > 0 && folder.isDurable(id)) {
                full.add(file);
            }
        }
        return full;
    }

    private static List<PackedFile> intactOnes(List<PackedFile> all) throws IOException {
        List<PackedFile> intact = new ArrayList<>();
        for (PackedFile file : all) {
            if (isIntact(file)) {
                intact.add(file);
            }
        }
        return intact;
    }

    /** Makes an older file full again, if the newest file has no fallback. */
    private void restore(Fallback fallback, PackedFile newest) throws IOException {
        PackedFile file = fallback.toRestore(dependentsOf(newest), newest).orElse(null);
        // A snapshot that Kafka cannot load may lie between this one and the newest.
        while (file != null && !file.isFull() && isIntact(file) && isIntact(files.get(file.base()))) {
            PackedFile base = files.get(file.base());
            file = replace(file, base.base(), Rewrite.withBase(file, base, this::isLive));
        }
    }

    /** Returns the linked files that need a full file, directly or not, the oldest first. */
    private List<PackedFile> dependentsOf(PackedFile full) {
        Set<FileId> chain = new HashSet<>(Set.of(full.id()));
        for (FileId id : linked.descendingSet()) {
            if (chain.contains(files.get(id).base())) {
                chain.add(id);
            }
        }
        chain.remove(full.id());
        return linked.stream().filter(chain::contains).map(files::get).toList();
    }

    /** Whether a full file has far more entries than its log, and a trim may remove some. */
    private boolean needsTrim(PackedFile file) {
        return file.entries() > TRIM_FACTOR * log.entries() && file.oldestMs() <= nowMs - expirationMs;
    }

    /**
     * Empties a file in the old format (version 1) if all its entries have expired. Its link has no
     * timestamp, so this method has to read the entries.
     */
    private void emptyIfExpired(PackedFile ofVersion1) throws IOException {
        boolean isOld = Files.getLastModifiedTime(ofVersion1.path()).toMillis() <= nowMs - expirationMs;
        if (!isOld || !isIntact(ofVersion1)) {
            return;
        }
        try (PackedFileReader in = new PackedFileReader(ofVersion1)) {
            for (Block block = in.takeBlock(); block != null; block = in.takeBlock()) {
                if (!block.hasFullyExpired(nowMs, expirationMs)) {
                    return;
                }
            }
        }
        replace(ofVersion1, null, out -> {});
    }

    /**
     * Whether a file has the right checksum. The cleaner never rewrites a damaged file, so that a
     * later load still detects the damage.
     */
    private static boolean isIntact(PackedFile file) throws IOException {
        try {
            file.check();
            return true;
        } catch (DamagedException e) {
            return false;
        }
    }

    private boolean isLive(PackedEntry entry) {
        return !entry.isExpired(nowMs, expirationMs);
    }

    private PackedFile replace(PackedFile file, FileId base, Rewrite.Body body) throws IOException {
        return write(file.path(), file.id(), base, body);
    }

    /**
     * Writes a packed file with the entries of {@code body} under a temporary name, syncs it, and
     * renames it to {@code path}.
     */
    private PackedFile write(Path path, FileId id, FileId base, Rewrite.Body body) throws IOException {
        Path temporary = Listing.temporary(view.listing().directory());
        Closeable claim = space.claim(view.listing().directory(), PackedFileWriter.bytesOf(body));
        try (claim) {
            PackedFile written;
            try (PackedFileWriter out = folder.change(view, () -> new PackedFileWriter(temporary))) {
                body.writeTo(out);
                written = out.finish(id, base, true).at(path);
            }
            folder.change(view, () -> Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE));
            // The rename must be durable before the file's old base is deleted.
            FileParts.sync(view.listing().directory());
            folder.needsNoSync(id);
            files.put(id, written);
            return written;
        } finally {
            delete(temporary);
        }
    }
}
