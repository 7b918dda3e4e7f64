package io.tollgate.kafka.hooks;

import io.tollgate.kafka.jvm.Jvm;
import java.util.List;

/**
 * Holds the agent's state for this JVM in static fields. Advice in Kafka's classes has no reference
 * to an object of the agent, so the callbacks look up the state here.
 */
final class InstalledAgent {
    private static volatile FeatureState features = new FeatureState(feature -> List.of());

    /**
     * Holds the {@link AgentRuntime}, and creates it when the first callback needs it. A hook must
     * not ask for the runtime while a class is being transformed, because the JVM would not apply
     * hooks to the classes that creating the runtime loads.
     */
    private static final class Lazy {
        static volatile AgentRuntime runtime = new AgentRuntime(Jvm.real(), features);
    }

    private InstalledAgent() {}

    /** Sets the {@link FeatureState} of this JVM. Call this method before any class is hooked. */
    static void install(FeatureState ofThisJvm) {
        features = ofThisJvm;
    }

    /**
     * Directs all further callbacks to the given runtime. Tests use this method to simulate a new
     * JVM.
     */
    static void replace(AgentRuntime runtime) {
        features = runtime.features;
        Lazy.runtime = runtime;
    }

    static FeatureState features() {
        return features;
    }

    static AgentRuntime runtime() {
        return Lazy.runtime;
    }
}
