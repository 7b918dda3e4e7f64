package io.tollgate.kafka.store.block;

import java.util.List;

/** Collects the counts and bounds of a {@link Chunk}. Add its parts in the order of their IDs. */
public final class Bounds {
    long firstId;
    long lastId;
    int count;
    int transactionalCount;
    long oldestTimeMs = Long.MAX_VALUE;
    long newestTimeMs = Long.MIN_VALUE;
    long highestNonTransactionalRank = Long.MIN_VALUE;

    public static Bounds of(List<PackedEntry> entries) {
        Bounds bounds = new Bounds();
        for (PackedEntry entry : entries) {
            bounds.add(entry.producerId(), entry.lastTimeMs(), entry.isTransactional(), entry.rank());
        }
        return bounds;
    }

    static Bounds of(NonTransactionalRows rows) {
        Bounds bounds = new Bounds();
        for (int row = 0; row < rows.count(); row++) {
            bounds.add(rows.producerId(row), rows.timeMs(row), false, rows.lastOffset(row));
        }
        return bounds;
    }

    public static Bounds of(Chunk chunk) {
        Bounds bounds = new Bounds();
        bounds.add(chunk);
        return bounds;
    }

    /** Returns the bounds of a chunk with one further entry, which may have any producer ID. */
    static Bounds of(Chunk chunk, PackedEntry entry) {
        Bounds bounds = of(chunk);
        bounds.add(entry.producerId(), entry.lastTimeMs(), entry.isTransactional(), entry.rank());
        bounds.firstId = Math.min(chunk.firstId(), entry.producerId());
        bounds.lastId = Math.max(chunk.lastId(), entry.producerId());
        return bounds;
    }

    /** Returns the bounds of a chunk without any timestamp. {@link #addTime} adds those. */
    public static Bounds withoutTimes(Chunk chunk) {
        Bounds bounds = of(chunk);
        bounds.oldestTimeMs = Long.MAX_VALUE;
        bounds.newestTimeMs = Long.MIN_VALUE;
        return bounds;
    }

    /** Returns the bounds of a part of a chunk whose entries are all transactional, or all not. */
    public static Bounds ofPart(Chunk chunk, long firstId, long lastId, int count) {
        Bounds bounds = of(chunk);
        bounds.firstId = firstId;
        bounds.lastId = lastId;
        bounds.count = count;
        bounds.transactionalCount = Math.min(count, chunk.transactionalCount());
        return bounds;
    }

    /** Returns the number of entries that were added so far. */
    public int count() {
        return count;
    }

    private void add(long producerId, long timeMs, boolean isTransactional, long rank) {
        firstId = count == 0 ? producerId : firstId;
        lastId = producerId;
        count++;
        addTime(timeMs);
        if (isTransactional) {
            transactionalCount++;
        } else {
            highestNonTransactionalRank = Math.max(highestNonTransactionalRank, rank);
        }
    }

    /** Widens the bounds of the timestamps, so that they include an entry's last one. */
    public void addTime(long timeMs) {
        oldestTimeMs = Math.min(oldestTimeMs, Block.forExpiry(timeMs));
        newestTimeMs = Math.max(newestTimeMs, Block.forExpiry(timeMs));
    }

    public void add(Chunk chunk) {
        firstId = count == 0 ? chunk.firstId() : firstId;
        lastId = chunk.lastId();
        count += chunk.count();
        transactionalCount += chunk.transactionalCount();
        oldestTimeMs = Math.min(oldestTimeMs, chunk.oldestTimeMs());
        newestTimeMs = Math.max(newestTimeMs, chunk.newestTimeMs());
        highestNonTransactionalRank = Math.max(highestNonTransactionalRank, chunk.highestRank(false));
    }
}
