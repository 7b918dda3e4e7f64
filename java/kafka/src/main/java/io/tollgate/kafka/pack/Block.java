package io.tollgate.kafka.pack;

import java.util.List;

/**
 * Up to {@value BlockFormat#MOST_ENTRIES} packed entries with neighbouring IDs. It never changes. Its
 * summary lets a search pass it by without decoding it.
 */
public final class Block {
    /** This object, its array's header and its place in a page, without compressed pointers. */
    private static final int OVERHEAD_BYTES = 80 + 16 + 8;

    private final byte[] bytes;
    private final long firstId;
    private final long lastId;
    private final int count;
    private final int transactionalCount;
    private final long oldestTimeMs;
    private final long lowestPlainRank;
    private final long highestPlainRank;
    private final long lowestTransactionalRank;

    /** @param entries sorted by their IDs */
    Block(List<PackedEntry> entries) {
        int transactional = 0;
        long oldestMs = Long.MAX_VALUE;
        long lowestPlain = Long.MAX_VALUE;
        long highestPlain = Long.MIN_VALUE;
        long lowestTransactional = Long.MAX_VALUE;
        for (PackedEntry entry : entries) {
            oldestMs = Math.min(oldestMs, entry.lastTimeMs());
            if (entry.isTransactional()) {
                transactional++;
                lowestTransactional = Math.min(lowestTransactional, entry.rank());
            } else {
                lowestPlain = Math.min(lowestPlain, entry.rank());
                highestPlain = Math.max(highestPlain, entry.rank());
            }
        }
        bytes = BlockFormat.encode(entries);
        count = entries.size();
        firstId = entries.get(0).producerId();
        lastId = entries.get(count - 1).producerId();
        transactionalCount = transactional;
        oldestTimeMs = oldestMs;
        lowestPlainRank = lowestPlain;
        highestPlainRank = highestPlain;
        lowestTransactionalRank = lowestTransactional;
    }

    /** A new list, sorted by the IDs. */
    public List<PackedEntry> entries() {
        return BlockFormat.decode(bytes);
    }

    /** Returns -1 if the block does not have the ID. */
    int indexOf(long producerId) {
        return producerId > lastId ? -1 : BlockFormat.indexOf(bytes, producerId);
    }

    /** Whether it has an entry without transactions whose {@link PackedEntry#rank} is at most this. */
    public boolean hasPlainUpTo(long rank) {
        return transactionalCount < count && lowestPlainRank <= rank;
    }

    /** The same for entries of transactional producers. */
    public boolean hasTransactionalUpTo(long rank) {
        return transactionalCount > 0 && lowestTransactionalRank <= rank;
    }

    boolean hasPlainFrom(long rank) {
        return transactionalCount < count && highestPlainRank >= rank;
    }

    byte[] bytes() {
        return bytes;
    }

    long heapBytes() {
        return OVERHEAD_BYTES + ((bytes.length + 7) & ~7);
    }

    long firstId() {
        return firstId;
    }

    long lastId() {
        return lastId;
    }

    int count() {
        return count;
    }

    int transactionalCount() {
        return transactionalCount;
    }

    long oldestTimeMs() {
        return oldestTimeMs;
    }
}
