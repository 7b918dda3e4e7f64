package io.tollgate.kafka.hooks;

import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.seen.OldProducers;
import java.util.Map;

/**
 * Owns what the agent knows about brokers, logs and producers. The callbacks keep nothing.
 *
 * <p>The first callback that needs it creates it. No hook may do that while it changes a class,
 * because the JVM would not hook the classes that load meanwhile. So what the agent knows about
 * Kafka's classes stands apart, in {@link Feature}.
 */
final class AgentRuntime {
    private static volatile AgentRuntime current = new AgentRuntime(Jvm.real());

    final OldProducers oldProducers;
    final HeapBudget budget;
    final BrokerGuards guards = new BrokerGuards(this);
    final NodeQuotas quotas = new NodeQuotas();
    /** Kafka's reader of snapshots is static, and tools call it, too. This names its log. */
    final ThreadLocal<SnapshotLoads.Search> search = new ThreadLocal<>();

    AgentRuntime(Jvm jvm) {
        oldProducers = new OldProducers(jvm.heapBytes(), jvm::nowMs, jvm::secret);
        budget = new HeapBudget(jvm, oldProducers, AgentRuntime::canPack);
    }

    static AgentRuntime current() {
        return current;
    }

    /** The callbacks go to this runtime from now on. A simulation starts a new JVM that way. */
    void install() {
        current = this;
    }

    /**
     * It also holds on a broker that the agent does not guard. The mode of its metadata does not
     * matter.
     */
    private static boolean canPack() {
        return Feature.HEAP_BUDGET.fits(AgentRuntime.class.getClassLoader(), Map.of("process.roles", "broker"));
    }

    /** With ZooKeeper, a broker loads its logs before it has a guard. */
    void logsWillLoad(ClassLoader kafka, Map<String, ?> properties) {
        boolean startsEarly = Feature.hasZooKeeper(properties)
                && Feature.REQUESTS.fits(kafka, properties)
                && Feature.OLD_PRODUCERS.fits(kafka, properties);
        if (!startsEarly) {
            return;
        }
        Settings settings = Settings.readLeniently(properties);
        if (settings.mode() != Mode.OFF) {
            EngineLoader.load(properties);
        }
        oldProducers.configure(settings);
        expectCleaner(kafka, properties);
        if (Feature.HEAP_BUDGET.fits(kafka, properties)) {
            budget.configure(settings);
            budget.startThread();
        } else {
            budget.standBy(settings);
        }
    }

    /** In any mode, because the broker may have packed before. */
    void expectCleaner(ClassLoader kafka, Map<String, ?> properties) {
        // Only its own hook counts here, so that a broker in mode off runs no proof unless it has
        // packed.
        if (Feature.CLEANER_BUFFER.lack(kafka, properties) == null) {
            budget.cleanerBuffer().expectCleaner();
        }
    }

    /** A broker runs without a guard, although it may have started these for its logs. */
    void standBy(Settings settings) {
        oldProducers.stopIfUnused();
        budget.standBy(settings);
    }
}
