package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.PackedFile;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses a log's <i>fallback</i>: an older snapshot that does not need the newest full file. If
 * that file is lost, or missing from a backup, Kafka replays the log from there.
 *
 * <p>A snapshot that needs no file will do. Otherwise one older file stays full, or becomes full
 * again, until retention reaches it. This class only chooses. {@link PackedFileCleaner} writes.
 *
 * @param snapshots the split snapshots, by the file that each links to
 */
record Fallback(
        PackedFolder folder,
        Listing listing,
        Map<FileId, SplitSnapshot> snapshots,
        PackedFileCleaner.Space space,
        long nowMs,
        long expirationMs) {

    /** Returns the older one of these full files that must stay full, or null. */
    PackedFile among(List<PackedFile> full) throws IOException {
        for (int i = 0; i + 1 < full.size(); i++) {
            if (isLoadable(snapshots.get(full.get(i).id()))) {
                return isNeededFor(full.get(full.size() - 1)) && space.hasRoomForFallback(0) ? full.get(i) : null;
            }
        }
        return null;
    }

    /**
     * Returns the file that should become full again, because the newest one has no fallback.
     *
     * @param dependents the linked delta files that need the newest file, the oldest first
     */
    Optional<PackedFile> toRestore(List<PackedFile> dependents, PackedFile newest) throws IOException {
        Optional<PackedFile> youngest = dependents.stream()
                .filter(file -> isLoadable(snapshots.get(file.id())))
                .reduce((older, younger) -> younger);
        boolean isDue = youngest.isPresent()
                && isNeededFor(newest)
                && space.hasRoomForFallback(youngest.get().bodyBytes() + newest.bodyBytes());
        return isDue ? youngest : Optional.empty();
    }

    /** Whether each older snapshot that Kafka could load needs a packed file. */
    private boolean isNeededFor(PackedFile newest) throws IOException {
        for (long offset : listing.snapshots().headSet(newest.id().offset())) {
            SplitSnapshot snapshot = folder.snapshotAt(offset);
            if (snapshot != null && standsAlone(snapshot) && isLoadable(snapshot)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether a snapshot needs no packed entries. If those have expired, it must still have its
     * emptied file, which a start with a longer expiration would otherwise miss.
     */
    private boolean standsAlone(SplitSnapshot snapshot) {
        return !snapshot.isSplit()
                || !snapshot.needsFile(nowMs, expirationMs) && snapshots.containsKey(snapshot.fileId());
    }

    /**
     * Whether Kafka could load a snapshot. It loads none up to the log's start offset, which may
     * lie anywhere in the first segment.
     */
    private boolean isLoadable(SplitSnapshot snapshot) {
        Long segment = listing.segments().floor(snapshot.offset());
        return segment != null && segment > listing.segments().first() && snapshot.hasDeclaredSize();
    }
}
