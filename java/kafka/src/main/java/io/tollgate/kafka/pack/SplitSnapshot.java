package io.tollgate.kafka.pack;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A snapshot that Kafka can read without the agent. If it has no room for all entries of its log,
 * it links to a {@link PackedFile} with the others. {@link PackedFolder} writes both, and {@link
 * Chains} reads that file.
 *
 * <p>The link is the snapshot's first entry. It has the producer ID -1 and the timestamp 0, so
 * Kafka drops it as expired. Its <i>last sequence</i> is the file's number. Its <i>offset delta</i>
 * counts the entries that only the file has. Its <i>last offset</i> is a time, and no entry of the
 * file is newer than that. Its other fields are -1.
 */
public final class SplitSnapshot {
    private final KafkaSnapshot snapshot;

    private SplitSnapshot(KafkaSnapshot snapshot) {
        this.snapshot = snapshot;
    }

    /** Reads only the beginning. Returns null if the file has a format that only Kafka knows. */
    public static SplitSnapshot open(Path path) throws IOException {
        KafkaSnapshot snapshot = KafkaSnapshot.open(path);
        return snapshot == null ? null : new SplitSnapshot(snapshot);
    }

    /** The size of Kafka's file with so many entries and a link. */
    public static long bytesFor(long entries) {
        return KafkaSnapshot.bytesOf(entries + 1);
    }

    /** The inverse of {@link #bytesFor}. */
    public static long entriesIn(long bytes) {
        return (bytes - bytesFor(0)) / KafkaSnapshot.ENTRY_BYTES;
    }

    Path path() {
        return snapshot.path();
    }

    public long offset() {
        return Listing.offsetOf(snapshot.path());
    }

    /** How many entries Kafka's file says that it has. */
    public long entriesInSnapshot() {
        return Math.max(0, snapshot.count());
    }

    public boolean isSplit() {
        return snapshot.link() != null;
    }

    /** Whether it links to a file with entries that may not have expired. */
    public boolean needsFile(long nowMs, long expirationMs) {
        return isSplit() && snapshot.link().mayHaveUnexpired(nowMs, expirationMs);
    }

    /** No entry of the packed file is newer. A link of version 1 does not say, so it gives now. */
    public long newestPackedMs(long nowMs) {
        return snapshot.link().newestMs() < 0 ? nowMs : snapshot.link().newestMs();
    }

    /** How many further entries the packed file has. */
    public long entriesOnlyPacked() {
        return isSplit() ? snapshot.link().entries() : 0;
    }

    /** Whether both have the same name and the same link. */
    public boolean isSameAs(SplitSnapshot other) {
        return other != null && snapshot.equals(other.snapshot);
    }

    FileId fileId() {
        return new FileId(offset(), snapshot.link().number());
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
}
