package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.Ranks;

/**
 * Which packed entries of a log go: the oldest of each kind, up to a rank.
 *
 * @param plainUpTo the rank of the youngest entry without transactions that goes
 * @param transactionalUpTo the same for entries of transactional producers
 */
public record Cut(long plainUpTo, long transactionalUpTo) {
    private static final long NONE = Long.MIN_VALUE;

    /** Which entries may go, in the order of harm. Those with an open transaction never do. */
    public enum Scope {
        /** Idle ones without transactions, unless their topic is compacted. */
        IDLE_PLAIN,
        /** Idle ones and the history that a replica has copied. Transactional producers go last. */
        IDLE,
        /**
         * Active ones, too. The kind with more entries pays. Otherwise a flood of transactional
         * producers would cost every other producer its entry, however busy it is.
         */
        ACTIVE
    }

    /**
     * @param ranks of the entries that may go
     * @param entries how many have to go
     */
    public static Cut of(Scope scope, Ranks ranks, long entries) {
        long[] plain = ranks.plain();
        long[] transactional = ranks.transactional();
        long excess = (entries + ranks.stride() - 1) / ranks.stride();
        long ofPlain = Math.min(excess, plain.length);
        if (scope == Scope.ACTIVE) {
            long[] held = {plain.length, transactional.length};
            long level = WaterLevel.of(held, plain.length + transactional.length - excess);
            ofPlain = Math.min(excess, Math.max(0, plain.length - level));
        }
        long ofTransactional = Math.min(excess - ofPlain, transactional.length);
        return new Cut(upTo(plain, ofPlain), upTo(transactional, ofTransactional));
    }

    private static long upTo(long[] ranks, long count) {
        return count <= 0 ? NONE : ranks[(int) count - 1];
    }

    public boolean touches(Block block) {
        return block.hasPlainUpTo(plainUpTo) || block.hasTransactionalUpTo(transactionalUpTo);
    }

    public boolean takes(PackedEntry entry) {
        long upTo = entry.isTransactional() ? transactionalUpTo : plainUpTo;
        return upTo != NONE && entry.rank() <= upTo;
    }
}
