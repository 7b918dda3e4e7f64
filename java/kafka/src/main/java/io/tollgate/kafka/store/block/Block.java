package io.tollgate.kafka.store.block;

import java.util.List;

/**
 * An immutable group of up to {@value BlockFormat#MAX_ENTRIES} producer entries with neighbouring
 * IDs, encoded in {@link BlockFormat}.
 */
public final class Block extends Chunk {
    /**
     * The bytes of heap that a block takes beside its encoded entries: this object, its array's
     * header and its slot in a {@code Page}, without compressed pointers.
     */
    private static final int OVERHEAD_BYTES = 72 + 16 + 8;

    /**
     * The timestamp below which an entry is assumed never to expire. Kafka computes an entry's age
     * as {@code now - timestamp}. Near {@code Long.MIN_VALUE} that overflows, and the age becomes
     * negative.
     */
    private static final long FAR_PAST_MS = Long.MIN_VALUE + (1L << 45);

    private final byte[] bytes;

    /** Encodes these entries, which must be sorted by producer ID. */
    public Block(List<PackedEntry> entries) {
        this(Bounds.of(entries), BlockFormat.encode(entries));
    }

    /** Encodes entries straight from the bytes of Kafka's snapshot, with no object for each. */
    public Block(NonTransactionalRows rows) {
        this(Bounds.of(rows), BlockFormat.encode(rows));
    }

    public Block(Bounds bounds, byte[] bytes) {
        super(bounds);
        this.bytes = bytes;
    }

    /**
     * Returns the block in these bytes, which were read from disk. Like Kafka's own load of a
     * snapshot, this keeps only the last batch of each entry. If that changes no entry, the block
     * reuses the given bytes.
     *
     * @throws DamagedException if the bytes are not a valid block
     */
    public static Block load(byte[] bytes) {
        List<PackedEntry> entries = BlockFormat.decode(bytes);
        boolean hasChanged = false;
        for (int i = 0; i < entries.size(); i++) {
            PackedEntry loaded = entries.get(i).asInSnapshot();
            hasChanged |= entries.set(i, loaded) != loaded;
        }
        return hasChanged ? new Block(entries) : new Block(Bounds.of(entries), bytes);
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
        return oldestTimeMs() <= nowMs - expirationMs || newestTimeMs() == Long.MAX_VALUE;
    }

    /** Whether all entries of this block have expired. */
    public boolean hasFullyExpired(long nowMs, long expirationMs) {
        return newestTimeMs() <= nowMs - expirationMs;
    }

    @Override
    public List<PackedEntry> entries() {
        return BlockFormat.decode(bytes);
    }

    @Override
    public List<Block> blocks() {
        return List.of(this);
    }

    @Override
    public PackedEntry entryOf(long producerId) {
        int index = indexOf(producerId);
        return index < 0 ? null : BlockFormat.entryAt(bytes, 0, index, producerId);
    }

    /**
     * Returns a block that also has this entry, without decoding the others. Returns null if this
     * block is full, or has an entry of that producer.
     */
    public Block with(PackedEntry entry) {
        byte[] more = count() == BlockFormat.MAX_ENTRIES ? null : BlockFormat.insert(bytes, entry);
        return more == null ? null : new Block(Bounds.of(this, entry), more);
    }

    /** Returns the index of this producer's entry in {@link #entries}, or -1 if it has none. */
    public int indexOf(long producerId) {
        return producerId > lastId() ? -1 : BlockFormat.indexOf(bytes, 0, producerId);
    }

    public byte[] bytes() {
        return bytes;
    }

    @Override
    public long fileBytes() {
        return heapBytes();
    }

    public long heapBytes() {
        return OVERHEAD_BYTES + ((bytes.length + 7) & ~7);
    }
}
