package io.tollgate.kafka.pack;

import io.tollgate.kafka.pack.PackedFolder.View;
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
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * One round of keeping a log's packed files small. Each snapshot begins with a whole file. This
 * class shrinks all but the newest to their differences from the next one, empties those whose
 * entries have expired, and deletes those that no snapshot links to.
 *
 * <p>Each step replaces one file by a rename, after the new file and its base are on the disk. So
 * after a crash or an error, each snapshot still has all its entries. It keeps nothing between two
 * rounds, so it also mends what a run without the agent has left.
 *
 * <p>A file whose entries have expired is emptied and not deleted, because the next startup may
 * have a longer expiration.
 */
public final class PackedFileCleaner {
    /** The log as it is now. */
    public interface Log {
        long entries();

        /** Null if it has forgotten none. Otherwise, whether it has the producer ID now. */
        LongPredicate survivors();
    }

    /** The free space of the disks. */
    public interface Space {
        /** @throws IOException if no file of this size may be begun now */
        Closeable claim(Path directory, long bytes) throws IOException;
    }

    /** The newest file is written anew when it has this many times the entries of its log. */
    private static final int TRIM_FACTOR = 2;

    private final PackedFolder folder;
    private final View view;
    private final Log log;
    private final Space space;
    private final long nowMs;
    private final long expirationMs;
    private final Map<FileId, PackedFile> files = new HashMap<>();
    /** Those that a snapshot links to, the oldest first. */
    private final Set<FileId> linked =
            new TreeSet<>(Comparator.comparingLong(FileId::offset).thenComparingInt(FileId::number));
    /** A snapshot links to each, and says that all its entries have expired. */
    private final Set<FileId> expired = new HashSet<>();
    /** Their headers say nothing, and no snapshot needs a file with their offset. */
    private final List<Path> unreadable = new ArrayList<>();
    /** Null until a rewrite needs it. */
    private LongPredicate isPresent;

    private PackedFileCleaner(PackedFolder folder, View view, Log log, Space space, long nowMs, long expirationMs) {
        this.folder = folder;
        this.view = view;
        this.log = log;
        this.space = space;
        this.nowMs = nowMs;
        this.expirationMs = expirationMs;
    }

    /**
     * The caller must hold no log's lock, and run only one round at a time.
     *
     * @throws IOException if the disk has failed or is nearly full. Nothing is lost by that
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
            // Otherwise the write that has outdated this round asks for the next one.
            if (view == null || folder.isCurrent(view)) {
                throw e instanceof IOException ofDisk ? ofDisk : new IOException(e.getMessage(), e);
            }
        }
    }

    private void run() throws IOException {
        for (Path path : view.listing().packed()) {
            examine(path);
        }
        // First, because on a full disk the rest needs that room.
        deleteUnneeded();
        emptyExpired();
        try {
            mergeOrphanedBases();
        } finally {
            // Also if that has found no room, because these two make some.
            deleteUnneeded();
            shrink();
        }
    }

    private void examine(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            return;
        }
        SplitSnapshot snapshot = splitAt(Listing.offsetOf(path));
        FileId wanted = snapshot == null ? null : snapshot.fileId();
        if (wanted != null && !snapshot.needsFile(nowMs, expirationMs)) {
            expired.add(wanted);
        }
        try {
            PackedFile file = PackedFile.open(path);
            files.put(file.id(), file);
            if (file.id().equals(wanted)) {
                linked.add(file.id());
            }
        } catch (DamagedException | TooNewException e) {
            if (wanted == null || expired.contains(wanted)) {
                unreadable.add(path);
            }
        }
    }

    /** @return null unless there is a snapshot at this offset, and it links to a file */
    private SplitSnapshot splitAt(long offset) throws IOException {
        if (!view.listing().snapshots().contains(offset)) {
            return null;
        }
        try {
            SplitSnapshot snapshot =
                    SplitSnapshot.open(Listing.snapshot(view.listing().directory(), offset));
            return snapshot != null && snapshot.isSplit() ? snapshot : null;
        } catch (NoSuchFileException deletedMeanwhile) {
            return null;
        }
    }

    private void deleteUnneeded() throws IOException {
        Set<FileId> needed = new HashSet<>();
        for (FileId id : linked) {
            for (PackedFile file = files.get(id); file != null && needed.add(file.id()); ) {
                file = files.get(file.base());
            }
        }
        for (PackedFile file : List.copyOf(files.values())) {
            if (!needed.contains(file.id())) {
                delete(file.path());
                files.remove(file.id());
                folder.deleted(file.id());
            }
        }
        for (Path path : unreadable) {
            delete(path);
        }
        unreadable.clear();
        delete(Listing.temporary(view.listing().directory()));
    }

    private void delete(Path path) throws IOException {
        folder.change(view, () -> Files.deleteIfExists(path));
    }

    /** A start may have a longer expiration, and would then miss a file that was deleted. */
    private void emptyExpired() throws IOException {
        for (FileId id : expired) {
            PackedFile file = files.get(id);
            if (file == null) {
                // It was damaged, or another file has its usual name.
                write(Listing.displaced(view.listing().directory(), id), id, null, out -> {});
                linked.add(id);
            } else if (!file.isFull() || file.entries() > 0) {
                replace(file, null, out -> {});
            }
        }
    }

    /** A base loses its snapshot in a truncation, a recovery or a compaction. */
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

    private void shrink() throws IOException {
        List<PackedFile> fullFiles = new ArrayList<>();
        for (FileId id : linked) {
            PackedFile file = files.get(id);
            if (!file.isSorted()) {
                emptyIfExpired(file);
            } else if (file.isFull() && file.entries() > 0 && folder.isDurable(id)) {
                fullFiles.add(file);
            }
        }
        if (fullFiles.size() == 1 && !needsTrim(fullFiles.get(0))) {
            return;
        }
        PackedFile older = null;
        for (PackedFile file : fullFiles) {
            if (isIntact(file)) {
                if (older != null) {
                    // An earlier run may have ended before it synced this one.
                    FileParts.sync(file.path());
                    replace(older, file.id(), Rewrite.delta(older, file, this::isLive));
                }
                older = file;
            }
        }
        if (older != null && needsTrim(older)) {
            replace(older, null, Rewrite.trimmed(older, this::isLive));
        }
    }

    private boolean needsTrim(PackedFile file) {
        return file.entries() > TRIM_FACTOR * log.entries()
                && (file.oldestMs() <= nowMs - expirationMs || log.survivors() != null);
    }

    /** Its snapshot does not say when it expires. */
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

    /** A damaged file stays as it is, so that a load finds the damage. */
    private static boolean isIntact(PackedFile file) throws IOException {
        try {
            file.check();
            return true;
        } catch (DamagedException e) {
            return false;
        }
    }

    private boolean isLive(PackedEntry entry) {
        if (isPresent == null) {
            // After the listing, so the log has had each entry of these files.
            LongPredicate survivors = log.survivors();
            isPresent = survivors != null ? survivors : id -> true;
        }
        return !entry.isExpired(nowMs, expirationMs) && isPresent.test(entry.producerId());
    }

    private PackedFile replace(PackedFile file, FileId base, Rewrite.Body body) throws IOException {
        return write(file.path(), file.id(), base, body);
    }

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
            // Before its old base is deleted.
            FileParts.sync(view.listing().directory());
            files.put(id, written);
            return written;
        } finally {
            delete(temporary);
        }
    }
}
