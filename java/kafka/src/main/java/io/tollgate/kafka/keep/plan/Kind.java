package io.tollgate.kafka.keep.plan;

import java.util.List;

/**
 * The kinds of state that clients create in a broker's heap.
 *
 * <p>A client is <i>charged</i> for the state that it adds. Clients with large recent charges are
 * the first to be refused.
 */
public enum Kind {
    /**
     * Entries in Kafka's own form. No client is charged for this kind: a new entry is charged as
     * {@link #PACKED}, with the size that it will have after packing.
     */
    UNPACKED,
    /** Entries that are compressed without loss, and the index of those that are on disk. */
    PACKED,
    /**
     * Open transactions, in the logs and at the coordinator, and Kafka's verification entries for
     * transactional writes.
     */
    TRANSACTIONS,
    /** The transactional IDs that a coordinator keeps. */
    TRANSACTIONAL_IDS,
    /**
     * The sensors (metrics) that Kafka keeps for client quotas. They are not producer state, but a
     * leak of producers creates them too.
     */
    SENSORS;

    public static final List<Kind> ALL = List.of(values());

    /** Whether this is transaction state, which stays in the heap until Kafka ends it. */
    boolean isTransactionState() {
        return this == TRANSACTIONS || this == TRANSACTIONAL_IDS;
    }
}
