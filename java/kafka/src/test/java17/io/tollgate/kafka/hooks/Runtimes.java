package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.Map;
import java.util.function.Supplier;

/** Lets tests of other packages start the agent anew, and call it where Kafka's hooks would. */
public final class Runtimes {
    private Runtimes() {}

    /** As {@link HookTransformer#install}, for a class loader that calls the transformer itself. */
    public static HookTransformer install() {
        FeatureState features = new FeatureState(Hooks::of);
        InstalledAgent.install(features);
        return new HookTransformer(features);
    }

    /** The callbacks go to a new agent, which has seen no class of Kafka yet. */
    static AgentRuntime fresh() {
        AgentRuntime runtime = new AgentRuntime(Jvm.real(), new FeatureState(Hooks::of));
        InstalledAgent.replace(runtime);
        return runtime;
    }

    /** Kafka's classes stay loaded, so the new runtime keeps the outcomes of their hooks. */
    public static HeapBudget start(Jvm jvm) {
        AgentRuntime runtime = new AgentRuntime(jvm, InstalledAgent.features());
        InstalledAgent.replace(runtime);
        return runtime.budget;
    }

    /** As {@link HeapCallbacks#logsWillLoad}, without Kafka's object for the settings. */
    public static void logsWillLoad(Map<String, ?> properties) {
        InstalledAgent.runtime().guards.logsWillLoad(Runtimes.class.getClassLoader(), properties);
    }

    /** As {@link BrokerCallbacks#created}, with any object in the place of KafkaApis. */
    public static void created(Object apis, Supplier<BrokerAdapter> adapter) {
        InstalledAgent.runtime().guards.created(same -> adapter.get(), apis, apis);
    }
}
