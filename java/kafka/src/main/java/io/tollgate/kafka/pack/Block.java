package io.tollgate.kafka.pack;

import java.util.List;

/** Up to {@value BlockFormat#MAX_ENTRIES} entries with neighbouring IDs. It never changes. */
public final class Block implements Summary {
    /** This object, its array's header and its place in a page, without compressed pointers. */
    private static final int OVERHEAD_BYTES = 88 + 16 + 8;

    /** Kafka's rule overflows for a time before about this one, so its entry may never expire. */
    private static final long FAR_PAST_MS = Long.MIN_VALUE + (1L << 45);

    private final byte[] bytes;
    private final long firstId;
    private final long lastId;
    private final int count;
    private final int transactionalCount;
    private final long oldestTimeMs;
    private final long newestTimeMs;
    final long lowestNonTransactionalRank;
    private final long highestNonTransactionalRank;
    final long lowestTransactionalRank;

    /** @param entries sorted by their IDs */
    Block(List<PackedEntry> entries) {
        this(entries, BlockFormat.encode(entries));
    }

    private Block(List<PackedEntry> entries, byte[] bytes) {
        int transactional = 0;
        long oldestMs = Long.MAX_VALUE;
        long newestMs = Long.MIN_VALUE;
        long lowestNonTransactional = Long.MAX_VALUE;
        long highestNonTransactional = Long.MIN_VALUE;
        long lowestTransactional = Long.MAX_VALUE;
        for (PackedEntry entry : entries) {
            oldestMs = Math.min(oldestMs, forExpiry(entry.lastTimeMs()));
            newestMs = Math.max(newestMs, forExpiry(entry.lastTimeMs()));
            if (entry.isTransactional()) {
                transactional++;
                lowestTransactional = Math.min(lowestTransactional, entry.rank());
            } else {
                lowestNonTransactional = Math.min(lowestNonTransactional, entry.rank());
                highestNonTransactional = Math.max(highestNonTransactional, entry.rank());
            }
        }
        this.bytes = bytes;
        count = entries.size();
        firstId = entries.get(0).producerId();
        lastId = entries.get(count - 1).producerId();
        transactionalCount = transactional;
        oldestTimeMs = oldestMs;
        newestTimeMs = newestMs;
        lowestNonTransactionalRank = lowestNonTransactional;
        highestNonTransactionalRank = highestNonTransactional;
        lowestTransactionalRank = lowestTransactional;
    }

    Block(NonTransactionalRows rows) {
        long oldestMs = Long.MAX_VALUE;
        long newestMs = Long.MIN_VALUE;
        long lowestOffset = Long.MAX_VALUE;
        long highestOffset = Long.MIN_VALUE;
        for (int row = 0; row < rows.count(); row++) {
            long timeMs = forExpiry(rows.timeMs(row));
            long offset = rows.lastOffset(row);
            oldestMs = Math.min(oldestMs, timeMs);
            newestMs = Math.max(newestMs, timeMs);
            lowestOffset = Math.min(lowestOffset, offset);
            highestOffset = Math.max(highestOffset, offset);
        }
        bytes = BlockFormat.encode(rows);
        count = rows.count();
        firstId = rows.producerId(0);
        lastId = rows.producerId(count - 1);
        transactionalCount = 0;
        oldestTimeMs = oldestMs;
        newestTimeMs = newestMs;
        lowestNonTransactionalRank = lowestOffset;
        highestNonTransactionalRank = highestOffset;
        lowestTransactionalRank = Long.MAX_VALUE;
    }

    /**
     * A stored block, with each entry as Kafka would have loaded it from a snapshot. Most blocks of
     * a flood are so already, and keep their bytes.
     *
     * @throws DamagedException if the bytes are no block
     */
    static Block load(byte[] bytes) {
        List<PackedEntry> entries = BlockFormat.decode(bytes);
        boolean hasChanged = false;
        for (int i = 0; i < entries.size(); i++) {
            PackedEntry loaded = entries.get(i).asInSnapshot();
            hasChanged |= entries.set(i, loaded) != loaded;
        }
        return hasChanged ? new Block(entries) : new Block(entries, bytes);
    }

    public static long forExpiry(long timeMs) {
        return timeMs < FAR_PAST_MS ? Long.MAX_VALUE : timeMs;
    }

    /** If not, none of its entries has expired. */
    public boolean mayHaveExpired(long nowMs, long expirationMs) {
        return oldestTimeMs <= nowMs - expirationMs || newestTimeMs == Long.MAX_VALUE;
    }

    boolean hasFullyExpired(long nowMs, long expirationMs) {
        return newestTimeMs <= nowMs - expirationMs;
    }

    @Override
    public long oldestTimeMs() {
        return oldestTimeMs;
    }

    long newestTimeMs() {
        return newestTimeMs;
    }

    /** A new list, sorted by the IDs. */
    public List<PackedEntry> entries() {
        return BlockFormat.decode(bytes);
    }

    /** Returns -1 if the block does not have the ID. */
    int indexOf(long producerId) {
        return producerId > lastId ? -1 : BlockFormat.indexOf(bytes, producerId);
    }

    @Override
    public boolean hasNonTransactionalUpTo(long rank) {
        return transactionalCount < count && lowestNonTransactionalRank <= rank;
    }

    @Override
    public boolean hasTransactionalUpTo(long rank) {
        return transactionalCount > 0 && lowestTransactionalRank <= rank;
    }

    long highestNonTransactionalRank() {
        return highestNonTransactionalRank;
    }

    boolean hasNonTransactionalFrom(long rank) {
        return transactionalCount < count && highestNonTransactionalRank >= rank;
    }

    byte[] bytes() {
        return bytes;
    }

    public long heapBytes() {
        return OVERHEAD_BYTES + ((bytes.length + 7) & ~7);
    }

    long firstId() {
        return firstId;
    }

    long lastId() {
        return lastId;
    }

    public int count() {
        return count;
    }

    int transactionalCount() {
        return transactionalCount;
    }
}
