package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileReader;
import io.tollgate.kafka.store.file.TooNewException;
import io.tollgate.kafka.store.run.EntryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds, checks and reads the agent's files beside the producer snapshots of one log.
 *
 * <p>The agent keeps Kafka's snapshots small, and puts the other entries into a <i>packed file</i>
 * ({@link PackedFile}). That is either a <i>full file</i>, or a <i>delta file</i>. A delta file has
 * only what differs from the packed file of a later snapshot, its <i>base</i>. A snapshot's
 * <i>chain</i> is its packed file, that file's base, and so on up to a full file.
 *
 * <p>The caller holds the monitor of the {@link PackedFolder}, so that no file changes meanwhile.
 */
public final class Chains {
    /**
     * Receives the entries of a snapshot's chain from {@link Chains#read}. A later entry replaces
     * an earlier one with the same producer ID.
     */
    public interface Sink {
        /** Returns the log's empty store, which adopts the chain's full file. */
        EntryStore store();

        /** Returns the one of Kafka's {@code log.dirs} that has the log. */
        Path disk();

        /** Whether an entry of the adopted file belongs in the store. If not, it has expired. */
        boolean keeps(PackedEntry entry);

        void add(Block block);

        /**
         * Adds one entry. If it is a {@linkplain PackedEntry#isTombstone tombstone}, a dummy entry
         * that stands for a deletion, the sink must remove the earlier entry with that producer ID
         * instead.
         */
        void add(PackedEntry entry);

        /**
         * Applies the entries that the sink has buffered. The reader calls this after each file of
         * the chain. Within a file, no producer ID comes twice, so the sink may apply those entries
         * in any order.
         */
        void flush();
    }

    private final Path directory;

    /** The files that have proved unusable, and those that need such a file as a base. */
    private final Map<FileId, UnusableFileException> unusable = new HashMap<>();

    public Chains(Path directory) {
        this.directory = directory;
    }

    /**
     * Passes a snapshot's chain to the sink, beginning with the full file, whose entries stay on
     * disk. Passes nothing unless all files of the chain have the right checksum.
     */
    public void read(SplitSnapshot snapshot, Sink sink) throws UnusableFileException {
        List<PackedFile> chain = chainOf(snapshot.fileId());
        Collections.reverse(chain);
        for (PackedFile file : chain) {
            try {
                read(file, snapshot.fileId().offset(), sink);
            } catch (IOException | DamagedException e) {
                throw unusable(file.path(), e);
            }
            sink.flush();
        }
    }

    /**
     * Passes a file to the sink, for loading the snapshot at {@code offset}. A base is newer than
     * that snapshot, so it can have entries from after that offset. Those producers get no entry.
     */
    private static void read(PackedFile file, long offset, Sink sink) throws IOException {
        boolean isOwnFullFile = file.isFull() && file.id().offset() == offset;
        Predicate<PackedEntry> isLive = entry -> (isOwnFullFile || entry.existedAt(offset)) && sink.keeps(entry);
        if (file.isFull() && file.isSorted() && sink.store().adopt(file, sink.disk(), isLive)) {
            return;
        }
        try (PackedFileReader in = new PackedFileReader(file)) {
            for (Block block = in.takeBlock(); block != null; block = in.takeBlock()) {
                if (isOwnFullFile || block.transactionalCount() == 0 && block.highestRank(false) < offset) {
                    sink.add(block);
                    continue;
                }
                for (PackedEntry entry : block.entries()) {
                    sink.add(entry.existedAt(offset) ? entry : PackedEntry.tombstone(entry.producerId()));
                }
            }
        }
    }

    private List<PackedFile> chainOf(FileId first) throws UnusableFileException {
        List<PackedFile> chain = new ArrayList<>();
        FileId next = first;
        try {
            while (next != null) {
                PackedFile file = openAndCheck(next);
                chain.add(file);
                next = file.base();
            }
        } catch (UnusableFileException e) {
            // A search through all older snapshots then reads each file only once.
            unusable.put(next, e);
            chain.forEach(file -> unusable.put(file.id(), e));
            throw e;
        }
        return chain;
    }

    private PackedFile openAndCheck(FileId id) throws UnusableFileException {
        if (unusable.containsKey(id)) {
            throw unusable.get(id);
        }
        Path displaced = Listing.displaced(directory, id);
        Path path = Files.exists(displaced) ? displaced : Listing.packed(directory, id.offset());
        try {
            PackedFile file = PackedFile.open(path);
            file.check();
            if (!file.id().equals(id)) {
                throw new DamagedException("it belongs to another snapshot");
            }
            return file;
        } catch (IOException | DamagedException e) {
            throw unusable(path, e);
        }
    }

    private static UnusableFileException unusable(Path file, Exception cause) {
        if (cause instanceof NoSuchFileException) {
            return new UnusableFileException(file, "it is missing");
        }
        boolean hasOwnMessage = cause instanceof DamagedException || cause instanceof TooNewException;
        return new UnusableFileException(
                file, hasOwnMessage ? cause.getMessage() : "it cannot be read (" + cause + ")");
    }
}
