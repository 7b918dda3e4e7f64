package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.broker.HeapAdapter;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/** The phrases for log messages that only a broker's own parts can give. Thread-safe. */
public final class BrokerNotes {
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

    /** Returns Kafka's counts of the state that the agent does not bound, such as connections. */
    String unbounded() {
        return all.stream()
                .map(broker -> broker.adapter.unbounded())
                .findFirst()
                .orElse("nothing yet");
    }

    /**
     * Returns how many new producer IDs a user has created, or an empty string if that is unknown.
     */
    String newIds(String user) {
        return all.stream()
                .map(broker -> broker.newIds.apply(user))
                .filter(newIds -> !newIds.isEmpty())
                .findFirst()
                .orElse("");
    }
}
