package io.tollgate.kafka.lives;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What has happened to each producer of one partition. That alone decides whether its entry may
 * differ between the twins: the very producer must have been forgotten, or have expired.
 */
final class Histories {
    private record Write(long timeMs, long offset, boolean isMarkerWithoutEpoch) {}

    private static final class History {
        /** Of its batches. A time that overflows Kafka's rule counts as the end of time. */
        long newestMs = Long.MIN_VALUE;

        long oldestMs = Long.MAX_VALUE;
        final List<Write> writes = new ArrayList<>(1);
        /** Since its first write, Kafka's check would have removed one of this time. */
        long expiredUpToMs = Long.MIN_VALUE;
        /** Its batches before this offset may be forgotten. Older snapshots may show that. */
        long forgottenBefore = -1;
    }

    // Upper bounds of what an entry takes when it is packed.
    private static final int ENTRY_BYTES = 8;
    private static final int BATCH_BYTES = 8;
    private static final int ODD_BATCH_BYTES = 32;

    private final Excuses excuses;
    private final Map<Long, History> byId = new HashMap<>();
    private long expiredUpToMs;
    private long highestOffset;
    private long maxOpenInStep;
    /** The most of any earlier step since the clock or the expiration has changed. */
    private long maxOpenBefore;

    private long begunInLife;
    private boolean replays;

    Histories(Excuses excuses) {
        this.excuses = excuses;
    }

    /** The clock or the expiration has changed. */
    void setExpiredUpTo(long timeMs) {
        expiredUpToMs = timeMs;
        maxOpenBefore = 0;
        byId.values().forEach(one -> one.expiredUpToMs = Math.max(one.expiredUpToMs, timeMs));
    }

    void willWrite(List<RawBatch> batches, long offset) {
        long next = offset;
        for (RawBatch batch : batches) {
            History one = byId.computeIfAbsent(batch.producerId(), id -> new History());
            one.oldestMs = Math.min(one.oldestMs, batch.timeMs());
            one.newestMs =
                    Math.max(one.newestMs, batch.timeMs() < Long.MIN_VALUE / 2 ? Long.MAX_VALUE : batch.timeMs());
            one.expiredUpToMs = Math.max(one.expiredUpToMs, expiredUpToMs);
            one.writes.add(new Write(batch.timeMs(), next, batch.isMarker() && batch.coordinatorEpoch() < 0));
            next += batch.records();
        }
        highestOffset = Math.max(highestOffset, next);
        // Kafka begins all transactions of one append before it ends any. Each batch may be one.
        long begun = batches.stream()
                .filter(batch -> batch.kind() == RawBatch.Kind.TRANSACTIONAL)
                .count();
        maxOpenInStep += begun;
        begunInLife += begun;
    }

    /** This step loads or truncates the log. */
    void willReplay() {
        replays = true;
    }

    /** @param openTransactions those that the stock twin has now */
    void endStep(int openTransactions) {
        maxOpenBefore = Math.max(maxOpenBefore, maxOpenInStep);
        maxOpenInStep = openTransactions;
        replays = false;
    }

    /** The producers that have ever written. */
    long producers() {
        return byId.size();
    }

    /** At least the transactions that have ever begun. */
    long transactions() {
        return begunInLife;
    }

    long maxOpenInStep() {
        return maxOpenInStep;
    }

    /** The most open transactions in this step, or in an earlier one at the same time. */
    long maxOpenAtThisTime() {
        return Math.max(maxOpenBefore, maxOpenInStep);
    }

    /** A replay takes many earlier appends as one. */
    long maxOpenWithReplay() {
        return replays ? begunInLife : maxOpenInStep;
    }

    void forgotten(long producerId) {
        byId.get(producerId).forgottenBefore = highestOffset;
    }

    /** Whether it was ever forgotten, or a batch of it has expired. */
    boolean hasGap(long producerId) {
        History one = byId.get(producerId);
        return one.forgottenBefore >= 0 || one.oldestMs <= one.expiredUpToMs;
    }

    /** Whether one of its batches has expired by the present clock and expiration. */
    boolean hasExpiredBatch(long producerId) {
        return byId.get(producerId).oldestMs <= expiredUpToMs;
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
        return excuses.useIf(isMissing && only.lastOffset() < one.forgottenBefore, Excuse.FORGOTTEN)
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

    /** At most what the entries that have not expired take when they are packed. */
    long livingBytes(boolean areOdd) {
        return byId.values().stream()
                .filter(one -> one.newestMs > expiredUpToMs)
                .mapToLong(one -> ENTRY_BYTES
                        + Math.min(one.writes.size(), 5)
                                * (areOdd && one.writes.size() > 1 ? ODD_BATCH_BYTES : BATCH_BYTES))
                .sum();
    }
}
