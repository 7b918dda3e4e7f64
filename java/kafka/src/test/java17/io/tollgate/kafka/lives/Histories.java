package io.tollgate.kafka.lives;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What has happened to each producer of one partition. That alone decides whether its entry may
 * differ between the twins: the very producer must have had an expired batch when the agent
 * loaded or rewrote a snapshot, or been lost in a rollback, or been replayed or forgotten for a
 * lost file.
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
        /** Whether it had an expired batch when the agent loaded or rewrote a snapshot. */
        boolean hadExpired;
        /** Whether only the guarded twin has replayed a batch of it. */
        boolean wasReplayed;
        /** Whether that replay came after a compaction. */
        boolean wasReplayedCompacted;
        /** Whether a lost file had no fallback, while retention had deleted a batch of it. */
        boolean mayBeForgotten;
    }

    private final Excuses excuses;
    private final Map<Long, History> byId = new HashMap<>();
    private final Set<Long> newlyForgotten = new HashSet<>();
    private long expiredUpToMs;
    private long highestOffset;
    private long begunInLife;
    private long returns;
    private boolean wasCompacted;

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
            returns += one.writes.isEmpty() ? 0 : 1;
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

    /** The batches and markers that were not the first of their producer. */
    long returns() {
        return returns;
    }

    void compacted() {
        wasCompacted = true;
    }

    /** The agent has loaded a split snapshot, or has written one of Kafka's snapshots again. */
    void noteExpired() {
        byId.values().forEach(one -> one.hadExpired |= one.oldestMs <= one.expiredUpToMs);
    }

    /**
     * The guarded twin has replayed its log from this offset, for a lost file.
     *
     * @param hasOlderEntries whether it has loaded the entries from before that offset
     */
    void replayed(long offset, boolean hasOlderEntries) {
        byId.forEach((id, one) -> {
            if (one.writes.stream().anyMatch(write -> write.offset >= offset)) {
                one.wasReplayed = true;
                one.wasReplayedCompacted |= wasCompacted;
            }
            if (!hasOlderEntries && one.writes.stream().anyMatch(write -> write.offset < offset)) {
                if (!hasGap(one) && !one.wasReplayedCompacted) {
                    newlyForgotten.add(id);
                }
                one.mayBeForgotten = true;
            }
        });
    }

    private static boolean hasGap(History one) {
        return one.lostBefore >= 0 || one.hadExpired || one.mayBeForgotten;
    }

    /** Returns the producers that a lost file may have cost since the last call. */
    Set<Long> takeNewlyForgotten() {
        Set<Long> ids = Set.copyOf(newlyForgotten);
        newlyForgotten.clear();
        return ids;
    }

    /** One of the two entries may be null. */
    boolean excuses(long producerId, Entry ofStock, Entry ofGuarded) {
        History one = byId.get(producerId);
        boolean excusesIt = ofStock != null && ofGuarded != null
                ? excusesBoth(one, ofStock, ofGuarded)
                : excusesOnly(one, ofStock, ofGuarded);
        boolean hasSameTransaction = transactionOf(ofStock) == transactionOf(ofGuarded);
        return excusesIt
                || excuses.useIf(one.wasReplayedCompacted && hasSameTransaction, Excuse.REPLAY_AFTER_COMPACTION);
    }

    private static long transactionOf(Entry entry) {
        return entry == null ? -1 : entry.transactionOffset();
    }

    private boolean excusesBoth(History one, Entry ofStock, Entry ofGuarded) {
        return ofStock.endsLike(ofGuarded)
                && (excuses.useIf(one.wasReplayed, Excuse.LONGER_HISTORY)
                        || excuses.useIf(hasGap(one), Excuse.SHORTER_HISTORY));
    }

    private boolean excusesOnly(History one, Entry ofStock, Entry ofGuarded) {
        Entry only = ofStock != null ? ofStock : ofGuarded;
        if (only.transactionOffset() >= 0) {
            return false;
        }
        boolean isMissing = ofGuarded == null;
        // The rollback itself has needed an excuse.
        return isMissing && only.lastOffset() < one.lostBefore
                || (one.hadExpired || one.wasReplayed || one.lostBefore >= 0) && hasExpired(one, only, isMissing)
                || excuses.useIf(isMissing && one.mayBeForgotten, Excuse.FORGOTTEN);
    }

    private boolean hasExpired(History one, Entry only, boolean isMissing) {
        return excuses.useIf(one.expiredUpToMs - only.timeMs() >= 0, Excuse.EXPIRED)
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
