package io.tollgate.kafka.store.block;

import java.util.List;

/**
 * An immutable group of packed entries with neighbouring producer IDs: a {@link Block} in the heap,
 * or an {@code Extent} on disk. It keeps the bounds of their IDs, timestamps and {@linkplain
 * PackedEntry#rank ranks}, so that a search can skip it without decoding it.
 *
 * <p>The bounds may be wider than the entries need, and an extent's counts include the entries that
 * were removed from it. A timestamp that Kafka would never expire counts as the newest possible one
 * ({@link Block#forExpiry}).
 */
public abstract class Chunk {
    private final long firstId;
    private final long lastId;
    private final int count;
    private final int transactionalCount;
    private final long oldestTimeMs;
    private final long newestTimeMs;
    private final long highestNonTransactionalRank;

    protected Chunk(Bounds bounds) {
        firstId = bounds.firstId;
        lastId = bounds.lastId;
        count = bounds.count;
        transactionalCount = bounds.transactionalCount;
        oldestTimeMs = bounds.oldestTimeMs;
        newestTimeMs = bounds.newestTimeMs;
        highestNonTransactionalRank = bounds.highestNonTransactionalRank;
    }

    /** Decodes the entries into a new list, sorted by producer ID. */
    public abstract List<PackedEntry> entries();

    /** Returns this producer's entry, or null. It decodes no other entry. */
    public abstract PackedEntry entryOf(long producerId);

    /** Returns the entries as blocks, sorted by producer ID. It decodes as few as it can. */
    public abstract List<Block> blocks();

    /** Returns a high estimate of the bytes that the entries take in a file. */
    public abstract long fileBytes();

    /** Whether the entries are in a file that is closed, so that each read of them fails. */
    public boolean isClosed() {
        return false;
    }

    public long firstId() {
        return firstId;
    }

    public long lastId() {
        return lastId;
    }

    public int count() {
        return count;
    }

    /** Returns the number of the transactional entries, or of the others. */
    public int count(boolean areTransactional) {
        return areTransactional ? transactionalCount : count - transactionalCount;
    }

    public int transactionalCount() {
        return transactionalCount;
    }

    public long oldestTimeMs() {
        return oldestTimeMs;
    }

    public long newestTimeMs() {
        return newestTimeMs;
    }

    /** Returns an upper bound on the ranks of the transactional entries, or of the others. */
    public long highestRank(boolean areTransactional) {
        return areTransactional ? newestTimeMs : highestNonTransactionalRank;
    }
}
