package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.report.Context;
import java.util.function.UnaryOperator;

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
     * @param newIds maps a user's name to a phrase for warnings, which says how many new producer
     *     IDs that user has created
     */
    BudgetMember newMember(Context context, HeapAdapter adapter, UnaryOperator<String> newIds);
}
