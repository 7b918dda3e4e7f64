package io.tollgate.kafka.pack;

/** What a block or a page knows of its entries, so that a search can skip it without decoding. */
public interface Summary {
    /** If false, no entry without transactions has a {@link PackedEntry#rank} up to this. */
    boolean hasNonTransactionalUpTo(long rank);

    /** The same for entries of transactional producers. */
    boolean hasTransactionalUpTo(long rank);

    /** A time in the far past counts as the end of time, because its entry may never expire. */
    long oldestTimeMs();
}
