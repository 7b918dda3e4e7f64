package io.tollgate.kafka.heap.policy;

import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The kinds of state that clients create in a broker's heap. {@link Plan} treats each kind
 * according to its {@link Remedy}.
 *
 * <p>A client is <i>charged</i> for the state that it adds. Clients with large recent charges are
 * the first to be refused.
 */
public enum Kind {
    /**
     * Entries in Kafka's own form. No client is charged for this kind: a new entry is charged as
     * {@link #PACKED}, with the size that it will have after packing.
     */
    UNPACKED(Remedy.PACK, Policy::windowMs),
    /** Entries that are compressed without loss. */
    PACKED(Remedy.FORGET, Policy::windowMs),
    /**
     * Open transactions, in the logs and at the coordinator, and Kafka's verification entries for
     * transactional writes.
     */
    TRANSACTIONS(Remedy.NONE, policy -> policy.kafka().transactionMs()),
    /** The transactional IDs that a coordinator keeps. */
    TRANSACTIONAL_IDS(Remedy.NONE, policy -> policy.kafka().transactionalIdMs()),
    /**
     * The sensors (metrics) that Kafka keeps for client quotas. They are not producer state, but a
     * leak of producers creates them too.
     */
    SENSORS(Remedy.EXPIRE, policy -> policy.kafka().quotaWindowMs());

    public static final List<Kind> ALL = List.of(values());

    /** How the agent can free memory of a kind, apart from refusing new state. */
    public enum Remedy {
        PACK,
        FORGET,
        EXPIRE,
        /**
         * The agent cannot free this state, which stays until Kafka ends it. All transaction state
         * is like that.
         */
        NONE
    }

    public final Remedy remedy;
    /** The time for which new state of this kind stays charged to its client, in milliseconds. */
    final ToLongFunction<Policy> windowMs;

    Kind(Remedy remedy, ToLongFunction<Policy> windowMs) {
        this.remedy = remedy;
        this.windowMs = windowMs;
    }
}
