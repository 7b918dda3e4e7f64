package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.keep.snapshot.PackedFolder.View;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.FileParts;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Shrinks a log's older split snapshots to their link and their open transactions. Kafka keeps a
 * snapshot for each segment, and only a broker without the agent needs their other entries, because
 * the packed file has those too.
 *
 * <p>The snapshots from which such a broker would start stay as they are: the two newest, and the
 * one at the recovery point that Kafka has stored. Snapshots that are not split never change.
 *
 * <p>The packed file does not change, so a backup may pair it with either form of its snapshot.
 */
final class OldSnapshots {
    /** A follower that starts may truncate its log to before the newest snapshot. */
    private static final int NEWEST_KEPT = 2;

    private final PackedFolder folder;
    private final View view;
    private final PackedFileCleaner.Log log;
    private final PackedFileCleaner.Space space;

    OldSnapshots(PackedFolder folder, View view, PackedFileCleaner.Log log, PackedFileCleaner.Space space) {
        this.folder = folder;
        this.view = view;
        this.log = log;
        this.space = space;
    }

    /** Shrinks those of these snapshots that are old enough. Each has its packed file. */
    void shrink(Stream<SplitSnapshot> linked) throws IOException {
        long keptFrom = keptFrom();
        List<SplitSnapshot> old = new ArrayList<>(linked.filter(one -> one.offset() < keptFrom)
                .filter(one -> one.canShrink() && folder.isDurable(one.fileId()))
                .toList());
        if (!old.isEmpty()) {
            long recoveryFrom = recoveryFrom();
            old.removeIf(one -> one.offset() == recoveryFrom);
        }
        for (SplitSnapshot snapshot : old) {
            try {
                shrink(snapshot);
            } catch (NoSuchFileException | DamagedException e) {
                // Kafka has deleted the snapshot, or must still find its damage.
            }
        }
    }

    /**
     * Returns the offset from which all snapshots stay. Those that wait for their sync do not count
     * among the newest, because the recovery point has yet to reach them.
     */
    private long keptFrom() throws IOException {
        int kept = 0;
        for (long offset : view.listing().snapshots().descendingSet()) {
            SplitSnapshot snapshot = folder.snapshotAt(offset);
            boolean counts = snapshot != null && (!snapshot.isSplit() || folder.isDurable(snapshot.fileId()));
            if (counts && ++kept == NEWEST_KEPT) {
                return offset;
            }
        }
        return 0;
    }

    /** Returns the offset of the snapshot that a recovery would load first, or -1. */
    private long recoveryFrom() {
        Long segment = view.listing().segments().floor(log.storedRecoveryPoint());
        Long snapshot = segment == null ? null : view.listing().snapshots().floor(segment);
        return snapshot == null ? -1 : snapshot;
    }

    private void shrink(SplitSnapshot snapshot) throws IOException {
        snapshot.checkSnapshot();
        List<PackedEntry> open = snapshot.entries(PackedEntry::hasOpenTransaction);
        Path directory = view.listing().directory();
        Path temporary = Listing.temporary(directory);
        Closeable claim = space.claim(directory, SplitSnapshot.bytesFor(open.size()));
        try (claim) {
            folder.change(view, () -> snapshot.writeShrunk(temporary, open));
            FileParts.sync(temporary);
            // Without its lock, the rename could bring back a snapshot that Kafka has deleted.
            log.whileLocked(() -> folder.change(view, () -> replace(snapshot, temporary)));
        } finally {
            folder.change(view, () -> Files.deleteIfExists(temporary));
        }
    }

    private Path replace(SplitSnapshot snapshot, Path temporary) throws IOException {
        Path path = Listing.snapshot(view.listing().directory(), snapshot.offset());
        boolean isUnchanged = snapshot.isSameAs(SplitSnapshot.open(path));
        return isUnchanged ? Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE) : path;
    }
}
