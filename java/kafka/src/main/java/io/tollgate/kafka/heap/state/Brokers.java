package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * The brokers that share this JVM's heap budget. There is one, except in tests that embed several.
 */
public final class Brokers {
    /**
     * One broker that uses the heap budget.
     *
     * @param newIds maps a user's name to a phrase for warnings, which says how many new producer
     *     IDs that user has created
     */
    public record GuardedBroker(HeapAdapter adapter, UnaryOperator<String> newIds) {}

    private final List<GuardedBroker> all = new CopyOnWriteArrayList<>();

    public void add(GuardedBroker broker) {
        all.add(broker);
    }

    public void remove(GuardedBroker broker) {
        all.removeIf(one -> one == broker);
    }

    public boolean isEmpty() {
        return all.isEmpty();
    }

    /**
     * Whether a broker is still starting, so that its dynamic configs may be missing. That includes
     * the time before any broker has joined, because with ZooKeeper the logs load first.
     */
    public boolean isStarting() {
        return all.isEmpty() || all.stream().anyMatch(broker -> broker.adapter.isStarting());
    }

    public int leaderEpoch(ProducerState log) {
        int epoch = HeapAdapter.NO_LEADER;
        for (GuardedBroker broker : all) {
            epoch = Math.max(epoch, broker.adapter.leaderEpoch(log));
        }
        return epoch;
    }

    public int replicasIfLeader(ProducerState log) {
        int replicas = 0;
        for (GuardedBroker broker : all) {
            replicas = Math.max(replicas, broker.adapter.replicasIfLeader(log));
        }
        return replicas;
    }

    public long retentionMs(ProducerState log) {
        return all.stream()
                .mapToLong(broker -> broker.adapter.retentionMs(log))
                .max()
                .orElse(HeapAdapter.NO_RETENTION);
    }

    boolean mayLead(ProducerState log) {
        return all.stream().anyMatch(broker -> broker.adapter.mayLead(log));
    }

    /**
     * Returns the broker IDs that are assigned to each partition of {@code __transaction_state}, or
     * an empty list if they are unknown. All brokers of a cluster give the same answer.
     */
    List<List<Integer>> coordinatorReplicas() {
        return all.stream()
                .map(broker -> broker.adapter.coordinatorReplicas())
                .findFirst()
                .orElse(List.of());
    }

    List<Coordinator> coordinators() {
        return all.stream().map(broker -> broker.adapter.coordinator()).toList();
    }

    /**
     * Returns Kafka's counts of the state that the agent does not bound, such as connections, as
     * text for a log message.
     */
    public String unbounded() {
        return all.stream()
                .map(broker -> broker.adapter.unbounded())
                .findFirst()
                .orElse("nothing yet");
    }

    public String newIds(String user) {
        return all.stream()
                .map(broker -> broker.newIds.apply(user))
                .filter(newIds -> !newIds.isEmpty())
                .findFirst()
                .orElse("");
    }
}
