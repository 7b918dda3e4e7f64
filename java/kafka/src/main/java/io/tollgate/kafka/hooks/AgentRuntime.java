package io.tollgate.kafka.hooks;

import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.seen.OldProducers;
import java.util.Map;

/** Owns what the agent knows about brokers, logs and producers. The callbacks keep nothing. */
final class AgentRuntime {
    final FeatureState features;
    final OldProducers oldProducers;
    final HeapBudget budget;
    final BrokerGuards guards;
    final NodeQuotas quotas = new NodeQuotas();
    /** Kafka's reader of snapshots is static, and tools call it, too. This names its log. */
    final ThreadLocal<SnapshotLoads.Search> search = new ThreadLocal<>();

    AgentRuntime(Jvm jvm, FeatureState features) {
        this.features = features;
        oldProducers = new OldProducers(features.parts, jvm.heapBytes(), jvm::nowMs, jvm::secret);
        budget = new HeapBudget(jvm, features.parts, oldProducers, this::canPack);
        guards = new BrokerGuards(features, oldProducers, budget, quotas);
    }

    /**
     * It also holds on a broker that the agent does not guard. The mode of its metadata does not
     * matter.
     */
    private boolean canPack() {
        return features.fits(
                Feature.HEAP_BUDGET, AgentRuntime.class.getClassLoader(), Map.of("process.roles", "broker"));
    }
}
