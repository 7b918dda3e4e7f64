package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * The guarded brokers that share this JVM's heap. There is one, except in tests that embed several.
 */
public final class Brokers {
    /** @param newIds says how many new producer IDs a user has brought, for the log */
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

    /** Whether dynamic configs may be missing. With ZooKeeper, logs load before a broker joins. */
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

    boolean isCatchingUp(ProducerState log) {
        return all.stream().anyMatch(broker -> broker.adapter.isCatchingUp(log));
    }

    boolean mayLead(ProducerState log) {
        return all.stream().anyMatch(broker -> broker.adapter.mayLead(log));
    }

    /** See {@link HeapAdapter#coordinatorReplicas}. All brokers of a cluster say the same. */
    List<List<Integer>> coordinatorReplicas() {
        return all.stream()
                .map(broker -> broker.adapter.coordinatorReplicas())
                .findFirst()
                .orElse(List.of());
    }

    List<Coordinator> coordinators() {
        return all.stream().map(broker -> broker.adapter.coordinator()).toList();
    }

    /** See {@link HeapAdapter#unbounded}. */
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
