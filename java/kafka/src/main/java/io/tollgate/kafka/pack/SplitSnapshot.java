package io.tollgate.kafka.pack;

import io.tollgate.kafka.pack.KafkaSnapshot.Link;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The entries of a log on disk: a snapshot that Kafka can read without the agent, and a {@link
 * PackedFile} for what does not fit into it. The snapshot has that file's checksum, so no entry of
 * another snapshot is ever loaded with it.
 */
public final class SplitSnapshot {
    private static final String SNAPSHOT = ".snapshot";
    private static final String PACKED = ".tollgate";
    private static final int OFFSET_DIGITS = 20;

    private final KafkaSnapshot snapshot;

    private SplitSnapshot(KafkaSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /**
     * @param path of Kafka's snapshot
     * @param most how many entries that may have. It has all open transactions in any case
     */
    public static void write(Path path, Frozen entries, long most, boolean sync) throws IOException {
        Selection selection = new Selection(entries, most);
        long others = entries.count() - selection.chosen().size();
        Link link = null;
        if (others > 0) {
            // The chosen ones stay in their blocks, so that a roll encodes no block again.
            List<Block> blocks = entries.packed().blocks();
            blocks.addAll(PackedEntries.EMPTY.with(selection.otherUnpacked()).blocks());
            int checksum = PackedFile.write(sibling(path, PACKED), offsetOf(path), blocks);
            link = new Link(checksum, (int) Math.min(Integer.MAX_VALUE, others));
        }
        KafkaSnapshot.write(path, link, selection.chosen(), sync);
    }

    /** Reads only the beginning. Returns null if the file has a format that only Kafka knows. */
    public static SplitSnapshot open(Path path) throws IOException {
        KafkaSnapshot snapshot = KafkaSnapshot.open(path);
        return snapshot == null ? null : new SplitSnapshot(snapshot);
    }

    /** How many entries Kafka's file says that it has. */
    public long entriesInSnapshot() {
        return Math.max(0, snapshot.count());
    }

    public boolean isSplit() {
        return snapshot.link() != null;
    }

    /** How many further entries the packed file has. */
    public long entriesOnlyPacked() {
        return isSplit() ? snapshot.link().entries() : 0;
    }

    public Path packedFile() {
        return sibling(snapshot.path(), PACKED);
    }

    /** @throws DamagedException if Kafka would call its file corrupt */
    public void checkSnapshot() throws IOException {
        snapshot.check();
    }

    /**
     * The entries of Kafka's file, roughly in the order of their IDs. Some of them may be in the
     * packed file, too.
     *
     * @param bufferBytes the heap that it may take to sort them
     * @param blocks gets those that fill a block without a transaction
     * @param entries gets the others
     */
    public void readSnapshot(long bufferBytes, Consumer<Block> blocks, Consumer<PackedEntry> entries)
            throws IOException {
        new SortingReader(snapshot, bufferBytes, blocks, entries).read();
    }

    /**
     * The blocks of the packed file. Each entry is as Kafka would have loaded it from a snapshot.
     *
     * @throws DamagedException also if the file belongs to another snapshot
     */
    public void readPacked(Consumer<Block> blocks) throws IOException {
        PackedFile.read(packedFile(), offsetOf(snapshot.path()), snapshot.link().checksum(), blocks);
    }

    /** Kafka has deleted its snapshot with this offset. */
    public static void deletePacked(Path directory, long offset) throws IOException {
        Files.deleteIfExists(directory.resolve(String.format(Locale.ROOT, "%020d", offset) + PACKED));
    }

    /** Deletes the packed files whose snapshots are gone, as after a time without the agent. */
    public static void deleteOrphans(Path directory) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + PACKED)) {
            for (Path file : files) {
                boolean isOurs = file.getFileName().toString().matches("\\d{" + OFFSET_DIGITS + "}\\" + PACKED);
                if (isOurs && Files.notExists(sibling(file, SNAPSHOT))) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private static Path sibling(Path path, String suffix) {
        return path.resolveSibling(stemOf(path) + suffix);
    }

    private static long offsetOf(Path path) {
        return Long.parseLong(stemOf(path));
    }

    private static String stemOf(Path path) {
        String name = path.getFileName().toString();
        return name.substring(0, name.indexOf('.'));
    }
}
