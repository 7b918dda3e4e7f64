package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.Ranks;
import io.tollgate.kafka.pack.Summary;
import java.util.List;
import java.util.function.Predicate;

/**
 * The boundary between the packed entries that a log evicts and those that it keeps.
 *
 * <p>An entry's <i>rank</i> ({@link PackedEntry#rank}) tells how recently it was written, and all
 * entries up to the cutoff's rank are evicted. Non-transactional entries are ranked by their last
 * offset, and transactional ones by their last timestamp. So there is one cutoff for each.
 *
 * <p>An entry is <i>idle</i> after {@code producer.id.quota.min.idle.ms} without a write. Packed
 * entries are stored in compressed <i>blocks</i>, and blocks are grouped into <i>pages</i>.
 *
 * @param nonTransactionalUpTo the highest rank of a non-transactional entry that is evicted
 * @param transactionalUpTo the highest rank of a transactional entry that is evicted
 */
public record EvictionCutoff(long nonTransactionalUpTo, long transactionalUpTo) {
    private static final long NONE = Long.MIN_VALUE;

    /**
     * The packed entries that may be evicted, least harmful first. Each scope includes the scopes
     * before it.
     */
    public enum Scope {
        /**
         * Entries that are older than {@code producer.id.expiration.ms}. Kafka looks for them only
         * every ten minutes, and never while it replays a log.
         */
        EXPIRED,
        /** Idle entries of non-transactional producers, except in compacted topics. */
        IDLE_NON_TRANSACTIONAL,
        /**
         * All idle entries, including those of compacted topics and of transactional producers. The
         * transactional ones are evicted last.
         */
        IDLE_MEASURED,
        /**
         * All idle entries, and also those that only look idle by their record timestamps. That
         * applies to entries that a lagging replica has just copied, whose real idle time it cannot
         * know.
         */
        IDLE,
        /**
         * All entries, including active ones. Transactional and non-transactional entries are two
         * groups, and the larger group loses entries first. Otherwise a flood of transactional
         * producers would evict all other producers, however busy those are.
         */
        ACTIVE
    }

    /**
     * Returns the cutoff that frees about this many bytes from the blocks. The result is
     * approximate, because it uses a sample of the blocks and the mean size of an entry.
     *
     * @param evictable whether an entry may be evicted
     */
    public static EvictionCutoff of(Scope scope, List<Block> blocks, Predicate<PackedEntry> evictable, long bytes) {
        double fraction =
                (double) bytes / blocks.stream().mapToLong(Block::heapBytes).sum();
        long entries = (long)
                Math.ceil(fraction * blocks.stream().mapToLong(Block::count).sum());
        Ranks ranks = Ranks.of(blocks, List.of(), evictable);
        long[] nonTransactional = ranks.nonTransactional();
        long[] transactional = ranks.transactional();
        long excess = (entries + ranks.stride() - 1) / ranks.stride();
        if (excess >= nonTransactional.length + transactional.length) {
            // Evict every evictable entry, including those that the sample has missed.
            return new EvictionCutoff(Long.MAX_VALUE, Long.MAX_VALUE);
        }
        long ofNonTransactional = Math.min(excess, nonTransactional.length);
        if (scope == Scope.ACTIVE) {
            long[] counts = {nonTransactional.length, transactional.length};
            long level = MaxMinFairShare.of(counts, nonTransactional.length + transactional.length - excess);
            ofNonTransactional = Math.min(excess, Math.max(0, nonTransactional.length - level));
        }
        long ofTransactional = Math.min(excess - ofNonTransactional, transactional.length);
        return new EvictionCutoff(upTo(nonTransactional, ofNonTransactional), upTo(transactional, ofTransactional));
    }

    private static long upTo(long[] ranks, long count) {
        // A client can choose the lowest possible timestamp, and so give an entry the rank NONE.
        return count <= 0 ? NONE : Math.max(NONE + 1, ranks[(int) count - 1]);
    }

    /** Whether a block or a page may contain an entry that this cutoff evicts. */
    public boolean mayMatch(Summary part) {
        return part.hasNonTransactionalUpTo(nonTransactionalUpTo) || part.hasTransactionalUpTo(transactionalUpTo);
    }

    /** Whether the entry's rank is at or below this cutoff. */
    public boolean matches(PackedEntry entry) {
        long upTo = entry.isTransactional() ? transactionalUpTo : nonTransactionalUpTo;
        return upTo != NONE && entry.rank() <= upTo;
    }
}
