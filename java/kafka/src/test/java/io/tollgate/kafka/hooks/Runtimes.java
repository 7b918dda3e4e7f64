package io.tollgate.kafka.hooks;

import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.heap.Jvm;

/** Lets tests of other packages start the agent anew. */
public final class Runtimes {
    private Runtimes() {}

    /** It skips the proof of packing, which would use the real disk and clock. */
    public static HeapBudget start(Jvm jvm) {
        AgentRuntime runtime = new AgentRuntime(jvm, () -> true);
        runtime.install();
        return runtime.budget;
    }
}
