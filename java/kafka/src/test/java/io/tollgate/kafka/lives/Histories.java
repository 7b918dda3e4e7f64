package io.tollgate.kafka.lives;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What has happened to each producer of one partition. That alone decides whether its entry may
 * differ between the twins: the very producer must have expired, or been lost in a rollback.
 */
final class Histories {
    private record Write(long timeMs, long offset, boolean isMarkerWithoutEpoch) {}

    private static final class History {
        long oldestMs = Long.MAX_VALUE;
        final List<Write> writes = new ArrayList<>(1);
        /** Since its first write, Kafka's check would have removed one of this time. */
        long expiredUpToMs = Long.MIN_VALUE;
        /** Its batches before this offset may be lost. Older snapshots may show that. */
        long lostBefore = -1;
    }

    private final Excuses excuses;
    private final Map<Long, History> byId = new HashMap<>();
    private long expiredUpToMs;
    private long highestOffset;
    private long begunInLife;

    Histories(Excuses excuses) {
        this.excuses = excuses;
    }

    /** The clock or the expiration has changed. */
    void setExpiredUpTo(long timeMs) {
        expiredUpToMs = timeMs;
        byId.values().forEach(one -> one.expiredUpToMs = Math.max(one.expiredUpToMs, timeMs));
    }

    void willWrite(List<RawBatch> batches, long offset) {
        long next = offset;
        for (RawBatch batch : batches) {
            History one = byId.computeIfAbsent(batch.producerId(), id -> new History());
            one.oldestMs = Math.min(one.oldestMs, batch.timeMs());
            one.expiredUpToMs = Math.max(one.expiredUpToMs, expiredUpToMs);
            one.writes.add(new Write(batch.timeMs(), next, batch.isMarker() && batch.coordinatorEpoch() < 0));
            next += batch.records();
        }
        highestOffset = Math.max(highestOffset, next);
        begunInLife += batches.stream()
                .filter(batch -> batch.kind() == RawBatch.Kind.TRANSACTIONAL)
                .count();
    }

    /** The producers that have ever written. */
    long producers() {
        return byId.size();
    }

    /** At least the transactions that have ever begun. */
    long transactions() {
        return begunInLife;
    }

    void lostInRollback(long producerId) {
        byId.get(producerId).lostBefore = highestOffset;
    }

    /** Whether a rollback has lost its entry, or a batch of it has expired. */
    private boolean hasGap(long producerId) {
        History one = byId.get(producerId);
        return one.lostBefore >= 0 || one.oldestMs <= one.expiredUpToMs;
    }

    /** One of the two entries may be null. */
    boolean excuses(long producerId, Entry ofStock, Entry ofGuarded) {
        if (ofStock != null && ofGuarded != null) {
            return excuses.useIf(hasGap(producerId) && ofStock.endsLike(ofGuarded), Excuse.SHORTER_HISTORY);
        }
        History one = byId.get(producerId);
        Entry only = ofStock != null ? ofStock : ofGuarded;
        if (only.transactionOffset() >= 0) {
            return false;
        }
        boolean isMissing = ofGuarded == null;
        // The rollback itself has needed an excuse.
        return isMissing && only.lastOffset() < one.lostBefore
                || excuses.useIf(one.expiredUpToMs - only.timeMs() >= 0, Excuse.EXPIRED)
                || excuses.useIf(isMissing && hasExpiredLaterBatch(one, only), Excuse.EXPIRED_BY_TRUNCATED_BATCH)
                || excuses.useIf(!isMissing && wasRenewedWithoutEpoch(one, only), Excuse.MARKER_WITHOUT_EPOCH);
    }

    /** Whether the entry had expired, and a marker without a coordinator epoch set its time. */
    private static boolean wasRenewedWithoutEpoch(History one, Entry entry) {
        return one.oldestMs <= one.expiredUpToMs
                && one.writes.stream().anyMatch(write -> write.isMarkerWithoutEpoch && write.timeMs == entry.timeMs());
    }

    /** A leader stores any negative time as -1, so here even the lowest one expires. */
    private static boolean hasExpiredLaterBatch(History one, Entry entry) {
        long offset = entry.batches().isEmpty() ? offsetOfMarker(one, entry) : entry.lastOffset();
        return one.writes.stream().anyMatch(write -> write.offset > offset && write.timeMs <= one.expiredUpToMs);
    }

    /**
     * An entry has a marker's time, but not its offset. If several writes have that time, this
     * takes the highest offset, so that the fewest writes count as later.
     */
    private static long offsetOfMarker(History one, Entry entry) {
        return one.writes.stream()
                .filter(write -> write.timeMs == entry.timeMs())
                .mapToLong(Write::offset)
                .max()
                .orElse(Long.MAX_VALUE);
    }
}
