package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.clients.Leak;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** The phrases for log messages that only a broker's own parts can give. Thread-safe. */
public final class BrokerNotes {
    /**
     * One broker that uses the heap budget.
     *
     * @param leaks gives its leaks, the most urgent first
     */
    public record GuardedBroker(HeapAdapter adapter, Supplier<List<Leak>> leaks) {}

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

    /** Returns the most urgent leak of the first broker that has one. */
    Optional<Leak> leak() {
        return all.stream().flatMap(broker -> broker.leaks.get().stream()).findFirst();
    }
}
