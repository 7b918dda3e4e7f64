package io.tollgate.kafka.hooks;

import io.tollgate.kafka.jvm.Jvm;
import java.util.List;

/** Advice in Kafka's classes holds no object of the agent, so its callbacks find the state here. */
final class InstalledAgent {
    private static volatile FeatureState features = new FeatureState(feature -> List.of());

    /**
     * The first callback that needs the runtime creates it. No hook may do that while it changes a
     * class, because the JVM would not hook the classes that load meanwhile.
     */
    private static final class Lazy {
        static volatile AgentRuntime runtime = new AgentRuntime(Jvm.real(), features);
    }

    private InstalledAgent() {}

    /** Call it before the first class is hooked. */
    static void install(FeatureState ofThisJvm) {
        features = ofThisJvm;
    }

    /** The callbacks go to this runtime from now on. A simulation starts a new JVM that way. */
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
