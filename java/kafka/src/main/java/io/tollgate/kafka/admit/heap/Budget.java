package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.clients.Leak;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.report.Context;
import java.util.List;
import java.util.function.Supplier;

/** The JVM's heap budget, as the guard of one broker sees it. */
public interface Budget {
    /** Returns the access to the JVM's clocks and threads, which tests replace. */
    Jvm jvm();

    Parts parts();

    /**
     * Registers the budget's JMX attributes for a broker. The broker joins the budget only in
     * {@link BudgetMember#start}.
     *
     * @param adapter the access to the broker, or null if its Kafka version does not support the
     *     heap budget. All requests then pass
     * @param leaks gives the broker's leaks for the warnings, the most urgent first
     */
    BudgetMember newMember(Context context, HeapAdapter adapter, Supplier<List<Leak>> leaks);
}
