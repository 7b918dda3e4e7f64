package io.tollgate.kafka.broker;

import java.util.List;

/**
 * What the heap's budget needs from one broker, without a Kafka type. Every method may throw
 * anything, as in {@link BrokerAdapter}.
 */
public interface HeapAdapter {
    int NO_LEADER = -1;
    long NO_RETENTION = -1;

    /** True until the broker has loaded its logs and its dynamic configs. */
    boolean isStarting();

    /**
     * The epoch of the partition's leader, here or on another broker. {@link #NO_LEADER} if clients
     * cannot write to it, as far as this broker knows. Takes no lock of a log.
     */
    int leaderEpoch(ProducerState log);

    /** The partition's replicas if this broker leads it, otherwise 0. Takes no lock. */
    int replicasIfLeader(ProducerState log);

    /** Whether this broker leads the partition, or is its first or second choice for that. */
    boolean mayLead(ProducerState log);

    /**
     * The broker IDs of each partition of {@link Coordinator#TOPIC} in the whole cluster, in the
     * order of their assignment. Empty if they are unknown.
     */
    default List<List<Integer>> coordinatorReplicas() {
        return List.of();
    }

    /**
     * The age in milliseconds at which Kafka deletes a segment from this broker's disk. {@link
     * #NO_RETENTION} if it deletes none for their age, or if that is unknown.
     */
    default long retentionMs(ProducerState log) {
        return NO_RETENTION;
    }

    Coordinator coordinator();

    QuotaSensors sensors();

    /** Kafka's own counts of what the agent does not bound, as words for the log. */
    String unbounded();
}
