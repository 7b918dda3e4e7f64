package io.tollgate.kafka.keep.snapshot;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import io.tollgate.kafka.store.file.KafkaSnapshot.Link;
import io.tollgate.kafka.store.file.PackedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A producer snapshot in Kafka's format, which Kafka can also read without the agent. If its log
 * has more entries than such a broker could load, the snapshot is <i>split</i>: it has a
 * <i>link</i> to a <i>packed file</i> ({@link PackedFile}) with the others. This class also reads
 * snapshots that are not split. {@link PackedFolder} writes both files, and {@link Chains} reads
 * the packed file.
 *
 * <p>The link is a dummy entry at the snapshot's beginning. It has the producer ID -1 and the
 * timestamp 0, so Kafka drops it as expired. Four of its fields are used for other purposes, and
 * the rest are -1:
 *
 * <ul>
 *   <li>The epoch is the link's version. Version 2 promises that the packed file also has the
 *       snapshot's own entries, except open transactions. Version 1, stored as -1, does not.
 *   <li>The last sequence is the random number that identifies the packed file.
 *   <li>The offset delta is the number of entries that only the packed file has.
 *   <li>The last offset is an upper bound on the timestamps in the packed file.
 * </ul>
 */
public final class SplitSnapshot {
    /**
     * The most entries that Kafka's own code reads from a snapshot, including a link. Kafka 4.2.2,
     * 4.3.2 and 4.4.0 take a longer one for corrupt, delete it and replay the log. No setting
     * changes their {@code MessageUtil.MAX_ARRAY_LENGTH}.
     */
    public static final int MAX_ENTRIES = 1_000_000;

    private final KafkaSnapshot snapshot;

    private SplitSnapshot(KafkaSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /**
     * Reads a snapshot's header and link. Returns null if the file is too short for a header or has
     * an unknown version, so that Kafka has to deal with it.
     */
    public static SplitSnapshot open(Path path) throws IOException {
        KafkaSnapshot snapshot = KafkaSnapshot.open(path);
        return snapshot == null ? null : new SplitSnapshot(snapshot);
    }

    /** Opens the latest snapshot in a log's directory like {@link #open}. Null if there is none. */
    public static SplitSnapshot latestIn(Path directory) throws IOException {
        NavigableSet<Long> offsets = Listing.of(directory).snapshots();
        return offsets.isEmpty() ? null : open(Listing.snapshot(directory, offsets.last()));
    }

    /** Returns the size in bytes of a snapshot with this number of entries and a link. */
    public static long bytesFor(long entries) {
        return KafkaSnapshot.bytesOf(entries + 1);
    }

    /** Returns the number of entries that fit beside a link into a snapshot of this size. */
    public static long entriesIn(long bytes) {
        return (bytes - bytesFor(0)) / KafkaSnapshot.ENTRY_BYTES;
    }

    public long offset() {
        return Listing.offsetOf(snapshot.path());
    }

    /** Returns the number of entries that the snapshot's header declares, including any link. */
    public long entriesInSnapshot() {
        return Math.max(0, snapshot.count());
    }

    public boolean isSplit() {
        return snapshot.link() != null;
    }

    /** Whether the snapshot links to a packed file that may still have unexpired entries. */
    public boolean needsFile(long nowMs, long expirationMs) {
        return isSplit() && snapshot.link().mayHaveUnexpired(nowMs, expirationMs);
    }

    /**
     * Returns an upper bound on the timestamps in the packed file. A link to a file of format
     * version 1 has no such bound, so the result is then {@code nowMs}. The snapshot must be split.
     */
    public long newestPackedMs(long nowMs) {
        return snapshot.link().newestMs() < 0 ? nowMs : snapshot.link().newestMs();
    }

    /** Returns the number of entries that are only in the packed file, or 0 if there is no link. */
    public long entriesOnlyPacked() {
        return isSplit() ? snapshot.link().entries() : 0;
    }

    /** Returns the number of entries in both files together. */
    public long allEntries() {
        return entriesInSnapshot() - (isSplit() ? 1 : 0) + entriesOnlyPacked();
    }

    /** Returns the paths of the log's older snapshots after this offset, the newest first. */
    public List<Path> olderOnesAfter(long offset) throws IOException {
        Path directory = snapshot.path().getParent();
        return Listing.of(directory).snapshots().headSet(offset(), false).descendingSet().stream()
                .takeWhile(older -> older > offset)
                .map(older -> Listing.snapshot(directory, older))
                .toList();
    }

    /** Returns the offset at which the log's segments begin, but at most that of this snapshot. */
    public long localStartOffset() throws IOException {
        NavigableSet<Long> before =
                Listing.of(snapshot.path().getParent()).segments().headSet(offset(), false);
        return before.isEmpty() ? offset() : before.first();
    }

    /** Whether the file has the size that its header declares. That is a quick check for damage. */
    boolean hasDeclaredSize() {
        return snapshot.path().toFile().length() == KafkaSnapshot.bytesOf(snapshot.count());
    }

    /** Whether the snapshot may have entries that its packed file has, too. */
    boolean canShrink() {
        return isSplit() && snapshot.link().isComplete() && entriesInSnapshot() > 1;
    }

    /**
     * Writes a copy that has only the link and these entries, and returns its path. It does not
     * sync the copy.
     */
    Path writeShrunk(Path copy, List<PackedEntry> openTransactions) throws IOException {
        Link link = snapshot.link();
        int onlyPacked = (int) Math.min(Integer.MAX_VALUE, allEntries() - openTransactions.size());
        // The copy stays as it is, so it needs no promise about its packed file.
        KafkaSnapshot.write(copy, new Link(link.number(), onlyPacked, link.newestMs(), false), openTransactions, false);
        return copy;
    }

    /** Whether the other snapshot has the same path, number of entries and link. False for null. */
    public boolean isSameAs(SplitSnapshot other) {
        return other != null && snapshot.equals(other.snapshot);
    }

    FileId fileId() {
        return new FileId(offset(), snapshot.link().number());
    }

    /**
     * Checks the size and the checksum of the snapshot, but not of its packed file.
     *
     * @throws DamagedException if Kafka would call the snapshot corrupt
     */
    public void checkSnapshot() throws IOException {
        snapshot.check();
    }

    /** Returns those of the snapshot's own entries that pass the filter, in the file's order. */
    public List<PackedEntry> entries(Predicate<PackedEntry> filter) throws IOException {
        List<PackedEntry> entries = new ArrayList<>();
        snapshot.forEachChunk(chunk -> {
            while (chunk.hasRemaining()) {
                PackedEntry entry = KafkaSnapshot.get(chunk);
                if (filter.test(entry)) {
                    entries.add(entry);
                }
            }
        });
        return entries;
    }

    /**
     * Reads the snapshot's own entries, roughly in the order of their producer IDs. Some of them
     * may be in the packed file, too.
     *
     * @param bufferBytes the bytes of heap that may be used to sort the entries
     * @param blocks receives each full block of non-transactional entries, already packed
     * @param entries receives the other entries, one by one
     */
    public void readSnapshot(long bufferBytes, Consumer<Block> blocks, Consumer<PackedEntry> entries)
            throws IOException {
        new SortingReader(snapshot, bufferBytes, blocks, entries).read();
    }
}
