package io.tollgate.kafka.pack;

import java.util.List;

/** Collects the counts and bounds of a {@link Chunk}. Add its parts in the order of their IDs. */
final class Bounds {
    long firstId;
    long lastId;
    int count;
    int transactionalCount;
    long oldestTimeMs = Long.MAX_VALUE;
    long newestTimeMs = Long.MIN_VALUE;
    long highestNonTransactionalRank = Long.MIN_VALUE;

    static Bounds of(List<PackedEntry> entries) {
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

    static Bounds of(Chunk chunk) {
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
    void addTime(long timeMs) {
        oldestTimeMs = Math.min(oldestTimeMs, Block.forExpiry(timeMs));
        newestTimeMs = Math.max(newestTimeMs, Block.forExpiry(timeMs));
    }

    void add(Chunk chunk) {
        firstId = count == 0 ? chunk.firstId() : firstId;
        lastId = chunk.lastId();
        count += chunk.count();
        transactionalCount += chunk.transactionalCount();
        oldestTimeMs = Math.min(oldestTimeMs, chunk.oldestTimeMs());
        newestTimeMs = Math.max(newestTimeMs, chunk.newestTimeMs());
        highestNonTransactionalRank = Math.max(highestNonTransactionalRank, chunk.highestRank(false));
    }
}
