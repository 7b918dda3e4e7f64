package io.tollgate.kafka.pack;

import java.util.List;

/**
 * An immutable group of up to {@value BlockFormat#MAX_ENTRIES} producer entries with neighbouring
 * IDs, encoded in {@link BlockFormat}. A block also keeps the bounds of its entries' IDs,
 * timestamps and ranks, so that a search can skip it without decoding it.
 *
 * <p>An entry's {@linkplain PackedEntry#rank rank} orders it by its last write: the lower the rank,
 * the longer the producer has been idle. In the bounds, a timestamp that Kafka would never expire
 * counts as the newest possible one ({@link #forExpiry}).
 */
public final class Block implements Summary {
    /**
     * The bytes of heap that a block takes beside its encoded entries: this object, its array's
     * header and its slot in a {@link Page}, without compressed pointers.
     */
    private static final int OVERHEAD_BYTES = 88 + 16 + 8;

    /**
     * The timestamp below which an entry is assumed never to expire. Kafka computes an entry's age
     * as {@code now - timestamp}. Near {@code Long.MIN_VALUE} that overflows, and the age becomes
     * negative.
     */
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

    /** Encodes these entries, which must be sorted by producer ID. */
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

    /** Encodes entries straight from the bytes of Kafka's snapshot, with no object for each. */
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
     * Returns the block in these bytes, which were read from disk. Like Kafka's own load of a
     * snapshot, this keeps only the last batch of each entry. If that changes no entry, the block
     * reuses the given bytes.
     *
     * @throws DamagedException if the bytes are not a valid block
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

    /**
     * Returns an entry's last timestamp in a form that is safe for expiry checks. A client can
     * choose a timestamp so far in the past that Kafka's check overflows, and never expires the
     * entry. Such a timestamp becomes {@code Long.MAX_VALUE}.
     */
    public static long forExpiry(long timeMs) {
        return timeMs < FAR_PAST_MS ? Long.MAX_VALUE : timeMs;
    }

    /** Whether some entry of this block may have expired. If false, none has. */
    public boolean mayHaveExpired(long nowMs, long expirationMs) {
        return oldestTimeMs <= nowMs - expirationMs || newestTimeMs == Long.MAX_VALUE;
    }

    /** Whether all entries of this block have expired. */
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

    /** Decodes the entries into a new list, sorted by producer ID. */
    public List<PackedEntry> entries() {
        return BlockFormat.decode(bytes);
    }

    /** Returns the index of this producer's entry in {@link #entries}, or -1 if it has none. */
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

    /** Whether some non-transactional entry has this rank or a higher one. */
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
