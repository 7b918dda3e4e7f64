package io.tollgate.kafka.hooks;

import io.tollgate.Tollgate;
import io.tollgate.TollgateNativeException;
import io.tollgate.kafka.admit.BrokerGuard;
import io.tollgate.kafka.admit.Guard;
import io.tollgate.kafka.admit.PackingGuard;
import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.hooks.Feature.Group;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Starts, changes and stops the {@link Guard} of each broker. A JVM runs one broker, except in
 * tests that embed several.
 */
final class BrokerGuards {
    /** Hides a broker's KafkaApis behind an adapter. */
    interface Adapters {
        BrokerAdapter of(Object apis) throws ReflectiveOperationException;
    }

    private static final class Broker {
        private final Object apis;
        private final Object quotaManagers;
        private final BrokerAdapter adapter;
        private final StartupLog log;
        /** The guard, or null if the broker has been in mode off ever since its startup. */
        private volatile BrokerGuard guard;

        Broker(Object apis, Object quotaManagers, BrokerAdapter adapter, StartupLog log) {
            this.apis = apis;
            this.quotaManagers = quotaManagers;
            this.adapter = adapter;
            this.log = log;
        }
    }

    private final FeatureState features;
    private final OldProducers oldProducers;
    private final HeapBudget budget;
    private final NodeQuotas quotas;
    /**
     * The running brokers. The array is replaced as a whole, so requests read it without a lock.
     */
    private volatile Broker[] brokers = {};

    BrokerGuards(FeatureState features, OldProducers oldProducers, HeapBudget budget, NodeQuotas quotas) {
        this.features = features;
        this.oldProducers = oldProducers;
        this.budget = budget;
        this.quotas = quotas;
    }

    /**
     * Starts the heap budget and the record of known producers for a broker with ZooKeeper. Such a
     * broker loads its logs before it has a guard.
     */
    void logsWillLoad(ClassLoader kafka, Map<String, ?> properties) {
        boolean startsEarly = FeatureState.hasZooKeeper(properties)
                && features.fits(Feature.REQUESTS, kafka, properties)
                && features.fits(Feature.OLD_PRODUCERS, kafka, properties);
        if (!startsEarly) {
            return;
        }
        Settings settings = Settings.readLeniently(properties);
        if (settings.mode() != Mode.OFF) {
            EngineLoader.load(properties, features.parts);
        }
        oldProducers.configure(settings);
        expectCleaner(kafka, properties);
        if (features.fits(Feature.HEAP_BUDGET, kafka, properties)) {
            budget.configure(settings);
            budget.startThread();
        } else {
            budget.standBy(settings);
        }
    }

    /**
     * Tells the heap budget that the log cleaner will allocate its buffer. This happens in any
     * mode, because the broker may have packed before.
     */
    private void expectCleaner(ClassLoader kafka, Map<String, ?> properties) {
        // Only its own hook counts here, so that a broker in mode off runs no self-test unless it
        // has packed.
        if (features.lack(Feature.CLEANER_BUFFER, kafka, properties) == null) {
            budget.cleanerBuffer().expectCleaner();
        }
    }

    /** Stops what {@link #logsWillLoad} may have started, for a broker that gets no guard. */
    private void standBy(Settings settings) {
        oldProducers.stopIfUnused();
        budget.standBy(settings);
    }

    /**
     * Registers a new broker, and starts its guard unless its mode is off. The broker has just
     * created its KafkaApis, and serves no client yet.
     *
     * @param quotaManagers identifies the broker in {@link NodeQuotas}
     */
    synchronized void created(Adapters adapters, Object apis, Object quotaManagers) {
        // A constructor that calls another constructor gets here twice. And with
        // control.plane.listener.name a broker makes a second KafkaApis, for its controller only.
        if (Arrays.stream(brokers).anyMatch(one -> one.quotaManagers == quotaManagers)) {
            return;
        }
        StartupLog log = new StartupLog(budget, "");
        Settings settings = Settings.DEFAULTS;
        try {
            BrokerAdapter adapter = adapters.of(apis);
            if (brokers.length > 0) {
                log = log.withNodeId(adapter.properties().get("node.id"));
            }
            settings = Settings.readLeniently(adapter.properties());
            Forks.requireKafkasHandler(apis.getClass());
            settings.warnings().forEach(AgentLog::warn);
            Broker broker = new Broker(apis, quotaManagers, adapter, log);
            if (settings.mode() == Mode.OFF) {
                standBy(settings);
                expectCleaner(apis.getClass().getClassLoader(), adapter.properties());
                log.off(settings);
            } else {
                guard(broker, settings);
            }
            brokers = Stream.concat(Arrays.stream(brokers), Stream.of(broker)).toArray(Broker[]::new);
            listen(adapter, settings, changed -> change(broker, changed));
        } catch (Throwable e) {
            log.disabled(e);
            disable(quotaManagers, settings);
        }
    }

    private void guard(Broker broker, Settings given) throws Settings.Refused {
        ClassLoader kafka = broker.apis.getClass().getClassLoader();
        TollgateNativeException noEngine = EngineLoader.load(broker.adapter.properties(), features.parts);
        if (noEngine != null) {
            guardWithoutEngine(broker, given, noEngine);
            return;
        }
        Settings settings = given;
        long seed = budget.jvm().secret();
        Tollgate engine;
        try {
            engine = settings.engine(seed);
        } catch (Settings.Refused e) {
            settings = given.withRefusedEngine(e);
            engine = settings.engine(seed);
        }
        LiveQuotas liveQuotas = liveQuotasOf(broker, settings);
        HeapAdapter heap = heapOf(broker.adapter, kafka);
        Guard guard = new Guard(broker.adapter, engine, settings, liveQuotas, oldProducers, budget, heap);
        broker.guard = guard;
        broker.log.guarded(settings, guard.jmxName(), heap != null);
    }

    private LiveQuotas liveQuotasOf(Broker broker, Settings settings) {
        LiveQuotas liveQuotas = quotas.of(broker.quotaManagers);
        features.parts.setOff(Part.QUOTAS, !settings.hasQuotas());
        if (!settings.hasQuotas()) {
            liveQuotas.disable();
            return LiveQuotas.none();
        }
        if (!features.hearsOfQuotas(broker.apis.getClass().getClassLoader(), broker.adapter.properties())) {
            liveQuotas.setUnavailable();
        }
        broker.log.warnIfMemoryIsShort(settings);
        return liveQuotas;
    }

    private void guardWithoutEngine(Broker broker, Settings settings, TollgateNativeException why) {
        HeapAdapter heap = heapOf(broker.adapter, broker.apis.getClass().getClassLoader());
        if (heap == null) {
            throw why;
        }
        quotas.of(broker.quotaManagers).disable();
        broker.guard = new PackingGuard(settings, budget, heap);
        broker.log.guardedWithoutEngine(settings, why);
    }

    /**
     * Applies changed dynamic configs to a broker. A broker that starts in mode off has no guard,
     * so that it does not need the native library. It gets a guard when its mode first changes.
     * With KRaft, a mode that is stored in the cluster's metadata counts as such a change.
     */
    private synchronized void change(Broker broker, Settings settings) {
        if (!Arrays.asList(brokers).contains(broker)) {
            return;
        }
        if (broker.guard != null) {
            broker.guard.change(settings);
        } else if (settings.mode() != Mode.OFF) {
            try {
                guard(broker, settings);
            } catch (Throwable e) {
                broker.log.staysOff(e);
                disable(broker.quotaManagers, settings);
                remove(broker.apis);
            }
        }
    }

    private void disable(Object quotaManagers, Settings settings) {
        quotas.of(quotaManagers).disable();
        standBy(settings);
    }

    private void remove(Object apis) {
        brokers = Arrays.stream(brokers).filter(one -> one.apis != apis).toArray(Broker[]::new);
    }

    /**
     * Returns the adapter for a broker's heap, or null if this Kafka lacks what the budget needs.
     */
    private HeapAdapter heapOf(BrokerAdapter broker, ClassLoader kafka) {
        Set<Feature> fitting = features.check(Group.LOGS, kafka, broker.properties());
        if (fitting.contains(Feature.CLEANER_BUFFER)) {
            budget.cleanerBuffer().expectCleaner();
        }
        return fitting.contains(Feature.HEAP_BUDGET) ? broker.heap() : null;
    }

    private void listen(BrokerAdapter broker, Settings settings, Consumer<Settings> changed) {
        try {
            broker.listen(settings, changed);
        } catch (Throwable e) {
            features.parts.report(Misfit.DYNAMIC_SETTINGS, e);
        }
    }

    /**
     * Closes the guard of a broker that has stopped serving. This method holds the lock until the
     * guard is closed, so that the next broker finds its JMX names free.
     */
    synchronized void closed(Object apis) {
        try {
            Broker broker = brokerOf(apis);
            remove(apis);
            if (broker != null && broker.guard != null) {
                broker.guard.close();
            }
            budget.stopUnguarded();
        } catch (Throwable e) {
            AgentLog.error("Tollgate failed to stop. The broker stops all the same. Please report this error", e);
        }
    }

    /** Returns the KafkaApis of each broker whose guard sees its requests. */
    List<Object> guardedApis() {
        return Arrays.stream(brokers)
                .filter(one -> one.guard instanceof Guard)
                .map(one -> one.apis)
                .toList();
    }

    /**
     * Returns the guard for a broker's requests, or null if nothing checks them. This method runs
     * for each request, so it takes no lock and allocates nothing.
     */
    Guard guardOf(Object apis) {
        Broker broker = brokerOf(apis);
        return broker != null && broker.guard instanceof Guard guard ? guard : null;
    }

    private Broker brokerOf(Object apis) {
        for (Broker one : brokers) {
            if (one.apis == apis) {
                return one;
            }
        }
        return null;
    }
}
