package io.tollgate.kafka.pack;

/**
 * The bounds on the timestamps and ranks in a group of packed producer entries, a {@link Block} or
 * a {@link Page}. With them, a search can skip the group without decoding it. The lower an entry's
 * {@linkplain PackedEntry#rank rank}, the longer its producer has been idle.
 */
public interface Summary {
    /**
     * Whether some non-transactional entry may have this rank or a lower one. If false, none has.
     */
    boolean hasNonTransactionalUpTo(long rank);

    /** Whether some transactional entry may have this rank or a lower one. If false, none has. */
    boolean hasTransactionalUpTo(long rank);

    /**
     * Returns the oldest timestamp of the entries, for expiry checks. It ignores timestamps so
     * extreme that Kafka's own check overflows ({@link Block#forExpiry}).
     */
    long oldestTimeMs();
}
