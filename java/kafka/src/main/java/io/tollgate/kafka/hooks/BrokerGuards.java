package io.tollgate.kafka.hooks;

import io.tollgate.Tollgate;
import io.tollgate.TollgateNativeException;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.config.UserRoom;
import io.tollgate.kafka.guard.BrokerGuard;
import io.tollgate.kafka.guard.Guard;
import io.tollgate.kafka.guard.PackingGuard;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.hooks.Feature.Group;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Version;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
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
        /** For the log: empty for the first broker of the JVM. */
        private final String node;
        /** Null while a broker that started in mode off has had no other mode. */
        private volatile BrokerGuard guard;

        Broker(Object apis, Object quotaManagers, BrokerAdapter adapter, String node) {
            this.apis = apis;
            this.quotaManagers = quotaManagers;
            this.adapter = adapter;
            this.node = node;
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
        String node = "";
        Settings settings = Settings.DEFAULTS;
        try {
            BrokerAdapter adapter = adapters.of(apis);
            node = brokers.length == 0
                    ? ""
                    : "; node.id = " + adapter.properties().get("node.id");
            settings = Settings.readLeniently(adapter.properties());
            refuseFork(apis.getClass());
            settings.warnings().forEach(AgentLog::warn);
            Broker broker = new Broker(apis, quotaManagers, adapter, node);
            if (settings.mode() == Mode.OFF) {
                runtime.standBy(settings);
                runtime.expectCleaner(apis.getClass().getClassLoader(), adapter.properties());
                AgentLog.notice("Tollgate is off: " + Setting.MODE.key + " = off" + node);
                reportWrong(broker, settings, false);
            } else {
                guard(broker, settings);
            }
            brokers = Stream.concat(Arrays.stream(brokers), Stream.of(broker)).toArray(Broker[]::new);
            listen(adapter, settings, changed -> change(broker, changed));
        } catch (Throwable e) {
            AgentLog.disabled(reason(e) + node);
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
        if (settings.hasQuotas()) {
            AgentLog.notice("Tollgate guards this broker: " + settings
                    + (broker.node.isEmpty() ? ", " + runtime.budget : broker.node + ", JMX " + guard.jmxName())
                    + ", version " + Version.NUMBER + Version.AFTER_NUMBER);
        }
        reportWrong(broker, settings, heap != null);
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
        checkMemory(settings);
        return liveQuotas;
    }

    /** @param hasBudget whether the heap's budget runs on this broker */
    private void reportWrong(Broker broker, Settings settings, boolean hasBudget) {
        String wrong = settings.whatIsWrong() + broker.node;
        if (!settings.hasQuotas()) {
            AgentLog.withoutQuotas(wrong, whatGoesOn(settings, hasBudget));
        } else if (settings.hasWrongHeapValue()) {
            AgentLog.withDefaults(wrong);
        }
    }

    private String whatGoesOn(Settings settings, boolean hasBudget) {
        Conditions conditions = Conditions.of(settings, hasBudget, false);
        if (Capability.allowed(conditions, Phase.RUNNING).contains(Capability.FORGET)) {
            return "The heap stays protected (" + runtime.budget + ")";
        }
        return "Producer state can fill the heap (mode " + settings.mode().word() + ")";
    }

    private void guardWithoutEngine(Broker broker, Settings settings, TollgateNativeException why) {
        HeapAdapter heap = heapOf(broker.adapter, broker.apis.getClass().getClassLoader());
        if (heap == null) {
            throw why;
        }
        runtime.quotas.of(broker.quotaManagers).disable();
        broker.guard = new PackingGuard(settings, runtime.budget, heap);
        String details = runtime.budget + ", version " + Version.NUMBER + Version.AFTER_NUMBER;
        Set<Capability> allowed = Capability.allowed(Conditions.of(settings, true, false), Phase.RUNNING);
        AgentLog.withoutEngine(why.getMessage() + broker.node, StepMessages.withoutEngine(allowed, details));
        reportWrong(broker, settings, true);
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
                AgentLog.error("Tollgate stays off: " + reason(e) + broker.node, null);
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

    private static void checkMemory(Settings settings) {
        try {
            UserRoom.warnIfShort(settings);
        } catch (Throwable e) {
            AgentLog.error("Tollgate cannot tell how many users its memory holds. Please report this error", e);
        }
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

    /**
     * Whether KafkaApis still calls the agent. The probe passes no request, so Kafka's own code
     * fails at its first line if it runs.
     */
    boolean isHooked() throws ReflectiveOperationException {
        for (Broker one : brokers) {
            for (Method method : one.apis.getClass().getMethods()) {
                if (one.guard instanceof Guard && method.getName().equals(CompatibilityCheck.HANDLE_PRODUCE)) {
                    try {
                        method.invoke(one.apis, new Object[method.getParameterCount()]);
                    } catch (InvocationTargetException notHooked) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    /**
     * Some forks of Kafka handle produce requests in a subclass of KafkaApis, which may never call
     * the hooked method.
     */
    private static void refuseFork(Class<?> apis) {
        for (Class<?> type = apis; type != null; type = type.getSuperclass()) {
            if (type.getName().equals(CompatibilityCheck.KAFKA_APIS)) {
                return;
            }
            if (Arrays.stream(type.getDeclaredMethods())
                    .anyMatch(method -> method.getName().equals(CompatibilityCheck.HANDLE_PRODUCE))) {
                throw new IllegalStateException(
                        "unsupported fork of Kafka, which handles produce requests in " + type.getName());
            }
        }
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

    private static String reason(Throwable e) {
        return e instanceof Settings.Refused || e instanceof RuntimeException && e.getMessage() != null
                ? e.getMessage()
                : e.toString();
    }
}
