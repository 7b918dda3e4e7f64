package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The brokers that share this JVM's heap budget. There is one, except in tests that embed several.
 */
public final class Brokers {
    private final List<HeapAdapter> all = new CopyOnWriteArrayList<>();

    public void add(HeapAdapter broker) {
        all.add(broker);
    }

    public void remove(HeapAdapter broker) {
        all.remove(broker);
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    /**
     * Whether a broker is still starting, so that its dynamic configs may be missing. That includes
     * the time before any broker has joined, because with ZooKeeper the logs load first.
     */
    public boolean isStarting() {
        return all.isEmpty() || all.stream().anyMatch(HeapAdapter::isStarting);
    }

    public int leaderEpoch(ProducerState log) {
        int epoch = HeapAdapter.NO_LEADER;
        for (HeapAdapter broker : all) {
            epoch = Math.max(epoch, broker.leaderEpoch(log));
        }
        return epoch;
    }

    public int replicasIfLeader(ProducerState log) {
        int replicas = 0;
        for (HeapAdapter broker : all) {
            replicas = Math.max(replicas, broker.replicasIfLeader(log));
        }
        return replicas;
    }

    public long retentionMs(ProducerState log) {
        return all.stream().mapToLong(broker -> broker.retentionMs(log)).max().orElse(HeapAdapter.NO_RETENTION);
    }

    boolean mayLead(ProducerState log) {
        return all.stream().anyMatch(broker -> broker.mayLead(log));
    }

    /**
     * Returns the broker IDs that are assigned to each partition of {@code __transaction_state}, or
     * an empty list if they are unknown. All brokers of a cluster give the same answer.
     */
    List<List<Integer>> coordinatorReplicas() {
        return all.stream().map(HeapAdapter::coordinatorReplicas).findFirst().orElse(List.of());
    }

    List<Coordinator> coordinators() {
        return all.stream().map(HeapAdapter::coordinator).toList();
    }
}
