package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ProducerState;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/**
 * The guarded brokers that share this JVM's heap. There is one, except in tests that embed several.
 */
final class Brokers {
    /** @param newIds says how many new producer IDs a user has brought, for the log */
    record GuardedBroker(HeapAdapter adapter, UnaryOperator<String> newIds) {}

    private final List<GuardedBroker> all = new CopyOnWriteArrayList<>();

    void add(GuardedBroker broker) {
        all.add(broker);
    }

    void remove(GuardedBroker broker) {
        all.removeIf(one -> one == broker);
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    int leaderEpoch(ProducerState log) {
        int epoch = HeapAdapter.NO_LEADER;
        for (GuardedBroker broker : all) {
            epoch = Math.max(epoch, broker.adapter.leaderEpoch(log));
        }
        return epoch;
    }

    int replicasIfLeader(ProducerState log) {
        int replicas = 0;
        for (GuardedBroker broker : all) {
            replicas = Math.max(replicas, broker.adapter.replicasIfLeader(log));
        }
        return replicas;
    }

    List<Coordinator> coordinators() {
        return all.stream().map(broker -> broker.adapter.coordinator()).toList();
    }

    /** See {@link HeapAdapter#unbounded}. */
    String unbounded() {
        return all.stream()
                .map(broker -> broker.adapter.unbounded())
                .findFirst()
                .orElse("nothing yet");
    }

    String newIds(String user) {
        return all.stream()
                .map(broker -> broker.newIds.apply(user))
                .filter(newIds -> !newIds.isEmpty())
                .findFirst()
                .orElse("");
    }
}
