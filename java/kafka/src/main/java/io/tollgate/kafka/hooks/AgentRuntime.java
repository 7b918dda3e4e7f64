package io.tollgate.kafka.hooks;

import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.Map;

/**
 * All that the agent knows about the brokers, logs and producers of one JVM. The callbacks are
 * static and have no state, so they get this object from {@link InstalledAgent}.
 */
final class AgentRuntime {
    final FeatureState features;
    final OldProducers oldProducers;
    final HeapBudget budget;
    final BrokerGuards guards;
    final NodeQuotas quotas = new NodeQuotas();
    /**
     * The current thread's search for a usable snapshot, or null outside the load of a tracked log.
     * Kafka's {@code readSnapshot} is static, and tools call it, too. So the search tells
     * {@link SnapshotCallbacks#read} which log is loading, if any.
     */
    final ThreadLocal<SnapshotLoads.Search> search = new ThreadLocal<>();

    AgentRuntime(Jvm jvm, FeatureState features) {
        this.features = features;
        oldProducers = new OldProducers(features.parts, jvm.heapBytes(), jvm::nowMs, jvm::secret);
        budget = new HeapBudget(jvm, features.parts, oldProducers, this::canPack);
        guards = new BrokerGuards(features, oldProducers, budget, quotas);
        if (StartCheck.isSkipped()) {
            budget.dependence().noteUncheckedStart();
        }
    }

    /**
     * Returns whether this Kafka version supports all hooks that packing needs. The answer is also
     * valid for a broker that the agent does not guard. This method always asks for a KRaft broker,
     * because packing does not need {@link LogManagerHook}, which is only for ZooKeeper.
     */
    private boolean canPack() {
        return features.fits(
                Feature.HEAP_BUDGET, AgentRuntime.class.getClassLoader(), Map.of("process.roles", "broker"));
    }
}
