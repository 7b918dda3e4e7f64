package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.jvm.Jvm;
import java.util.Map;
import java.util.function.Supplier;

/** Lets tests of other packages start the agent anew, and call it where Kafka's hooks would. */
public final class Runtimes {
    private Runtimes() {}

    public static HeapBudget start(Jvm jvm) {
        AgentRuntime runtime = new AgentRuntime(jvm);
        runtime.install();
        return runtime.budget;
    }

    /** As {@link HeapCallbacks#logsWillLoad}, without Kafka's object for the settings. */
    public static void logsWillLoad(Map<String, ?> properties) {
        AgentRuntime.current().logsWillLoad(Runtimes.class.getClassLoader(), properties);
    }

    /** As {@link BrokerCallbacks#created}, with any object in the place of KafkaApis. */
    public static void created(Object apis, Supplier<BrokerAdapter> adapter) {
        AgentRuntime.current().guards.created(same -> adapter.get(), apis, apis);
    }
}
