package io.tollgate.kafka.hooks;

import io.tollgate.Tollgate;
import io.tollgate.TollgateNativeException;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.guard.BrokerGuard;
import io.tollgate.kafka.guard.Guard;
import io.tollgate.kafka.guard.PackingGuard;
import io.tollgate.kafka.hooks.Feature.Group;
import io.tollgate.kafka.log.AgentLog;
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
        /** Null while a broker that started in mode off has had no other mode. */
        private volatile BrokerGuard guard;

        Broker(Object apis, Object quotaManagers, BrokerAdapter adapter, StartupLog log) {
            this.apis = apis;
            this.quotaManagers = quotaManagers;
            this.adapter = adapter;
            this.log = log;
        }
    }

    private final AgentRuntime runtime;
    /** Replaced as a whole, so that requests read it without a lock. */
    private volatile Broker[] brokers = {};

    BrokerGuards(AgentRuntime runtime) {
        this.runtime = runtime;
    }

    /**
     * A broker has created its KafkaApis, and serves no client yet.
     *
     * @param quotaManagers identifies the broker in {@link NodeQuotas}
     */
    synchronized void created(Adapters adapters, Object apis, Object quotaManagers) {
        // A constructor that calls another constructor gets here twice. And with
        // control.plane.listener.name a broker makes a second KafkaApis, for its controller only.
        if (Arrays.stream(brokers).anyMatch(one -> one.quotaManagers == quotaManagers)) {
            return;
        }
        StartupLog log = new StartupLog(runtime.budget, "");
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
                runtime.standBy(settings);
                runtime.expectCleaner(apis.getClass().getClassLoader(), adapter.properties());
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
        TollgateNativeException noEngine = EngineLoader.load(broker.adapter.properties());
        if (noEngine != null) {
            guardWithoutEngine(broker, given, noEngine);
            return;
        }
        Settings settings = given;
        long seed = runtime.budget.jvm().secret();
        Tollgate engine;
        try {
            engine = settings.engine(seed);
        } catch (Settings.Refused e) {
            settings = given.withRefusedEngine(e);
            engine = settings.engine(seed);
        }
        LiveQuotas liveQuotas = liveQuotasOf(broker, settings);
        HeapAdapter heap = heapOf(broker.adapter, kafka);
        Guard guard =
                new Guard(broker.adapter, engine, settings, liveQuotas, runtime.oldProducers, runtime.budget, heap);
        broker.guard = guard;
        broker.log.guarded(settings, guard.jmxName(), heap != null);
    }

    private LiveQuotas liveQuotasOf(Broker broker, Settings settings) {
        LiveQuotas liveQuotas = runtime.quotas.of(broker.quotaManagers);
        if (!settings.hasQuotas()) {
            Part.QUOTAS.switchOff();
            liveQuotas.disable();
            return LiveQuotas.none();
        }
        Part.QUOTAS.switchOn();
        if (!hearsOfQuotas(broker.apis.getClass().getClassLoader(), broker.adapter.properties())) {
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
        runtime.quotas.of(broker.quotaManagers).disable();
        broker.guard = new PackingGuard(settings, runtime.budget, heap);
        broker.log.guardedWithoutEngine(settings, why);
    }

    /**
     * In mode off a broker starts without a guard, so that it needs not even the native library. It
     * gets one with its first other mode. With KRaft, that may be a stored one.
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
        runtime.quotas.of(quotaManagers).disable();
        runtime.standBy(settings);
    }

    private void remove(Object apis) {
        brokers = Arrays.stream(brokers).filter(one -> one.apis != apis).toArray(Broker[]::new);
    }

    /** Whether the broker hears of quotas that are set while it runs. */
    static boolean hearsOfQuotas(ClassLoader kafka, Map<String, ?> properties) {
        Set<Feature> fitting = Feature.check(Group.QUOTAS, kafka, properties);
        return fitting.contains(Feature.hasZooKeeper(properties) ? Feature.ZOOKEEPER_QUOTAS : Feature.KRAFT_QUOTAS);
    }

    /** @return null if this Kafka lacks what the heap's budget needs */
    private HeapAdapter heapOf(BrokerAdapter broker, ClassLoader kafka) {
        Set<Feature> fitting = Feature.check(Group.LOGS, kafka, broker.properties());
        if (fitting.contains(Feature.CLEANER_BUFFER)) {
            runtime.budget.cleanerBuffer().expectCleaner();
        }
        return fitting.contains(Feature.HEAP_BUDGET) ? broker.heap() : null;
    }

    private static void listen(BrokerAdapter broker, Settings settings, Consumer<Settings> changed) {
        try {
            broker.listen(settings, changed);
        } catch (Throwable e) {
            Misfit.DYNAMIC_SETTINGS.report(e);
        }
    }

    /**
     * The broker has stopped serving. Holds the lock until the guard is closed, so that the next
     * broker finds its JMX names free.
     */
    synchronized void closed(Object apis) {
        try {
            Broker broker = brokerOf(apis);
            remove(apis);
            if (broker != null && broker.guard != null) {
                broker.guard.close();
            }
        } catch (Throwable e) {
            AgentLog.error("Tollgate failed to stop. The broker stops all the same. Please report this error", e);
        }
    }

    /** The KafkaApis of each broker whose guard sees its requests. */
    List<Object> guardedApis() {
        return Arrays.stream(brokers)
                .filter(one -> one.guard instanceof Guard)
                .map(one -> one.apis)
                .toList();
    }

    /** Runs for each request, so it takes no lock and allocates nothing. */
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
