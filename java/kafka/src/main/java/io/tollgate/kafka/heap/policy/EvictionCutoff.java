package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.Ranks;
import io.tollgate.kafka.pack.Summary;
import java.util.List;
import java.util.function.Predicate;

/**
 * Which packed entries of a log go: the oldest of each kind, up to a rank.
 *
 * @param nonTransactionalUpTo the rank of the youngest entry without transactions that goes
 * @param transactionalUpTo the same for entries of transactional producers
 */
public record EvictionCutoff(long nonTransactionalUpTo, long transactionalUpTo) {
    private static final long NONE = Long.MIN_VALUE;

    /** Which packed entries may go, in the order of harm. Each includes those before it. */
    public enum Scope {
        /** Kafka itself checks only every ten minutes, and never while it replays a log. */
        EXPIRED,
        /** Idle ones without transactions, unless their topic is compacted. */
        IDLE_NON_TRANSACTIONAL,
        /** All that the broker has measured as idle. Transactional producers go last. */
        IDLE_MEASURED,
        /** Also the history of a replica that was behind, whose timestamps suggest it is idle. */
        IDLE,
        /**
         * Active ones, too. The kind with more entries pays. Otherwise a flood of transactional
         * producers would cost every other producer its entry, however busy it is.
         */
        ACTIVE
    }

    /** It rests on a sample of the blocks and on their mean size, so it frees about these bytes. */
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
            // Also those that the sample has missed.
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
        // A client can give a record the lowest time, and so an entry the rank NONE.
        return count <= 0 ? NONE : Math.max(NONE + 1, ranks[(int) count - 1]);
    }

    public boolean mayMatch(Summary part) {
        return part.hasNonTransactionalUpTo(nonTransactionalUpTo) || part.hasTransactionalUpTo(transactionalUpTo);
    }

    public boolean matches(PackedEntry entry) {
        long upTo = entry.isTransactional() ? transactionalUpTo : nonTransactionalUpTo;
        return upTo != NONE && entry.rank() <= upTo;
    }
}
