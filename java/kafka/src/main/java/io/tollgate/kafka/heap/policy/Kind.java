package io.tollgate.kafka.heap.policy;

import java.util.List;
import java.util.function.ToLongFunction;

/** The kinds of state that clients bring. The {@link Plan} treats each by its row. */
public enum Kind {
    /** Nobody is charged for these. A new entry counts with the size that it will have packed. */
    UNPACKED(Remedy.PACK, Policy::windowMs),
    PACKED(Remedy.FORGET, Policy::windowMs),
    /** Open ones in logs and at the coordinator, and verifications. */
    TRANSACTIONS(Remedy.NONE, policy -> policy.kafka().transactionMs()),
    TRANSACTIONAL_IDS(Remedy.NONE, policy -> policy.kafka().transactionalIdMs()),
    /** Of Kafka's client quotas. They are no producer state, but the same floods bring them. */
    SENSORS(Remedy.EXPIRE, policy -> policy.kafka().quotaWindowMs());

    public static final List<Kind> ALL = List.of(values());

    /** What the agent can do if there is too much of a kind, beside refusing more of it. */
    public enum Remedy {
        PACK,
        FORGET,
        EXPIRE,
        /** It stays until Kafka ends it. Such state is called fixed. */
        NONE
    }

    public final Remedy remedy;
    /** For how long new state takes room that cannot be freed without harm. */
    final ToLongFunction<Policy> windowMs;

    Kind(Remedy remedy, ToLongFunction<Policy> windowMs) {
        this.remedy = remedy;
        this.windowMs = windowMs;
    }
}
