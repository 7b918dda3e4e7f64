package io.tollgate.kafka.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import kafka.server.metadata.UserEntity;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.MemberRemoval;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.loading.ByteArrayClassLoader;
import net.bytebuddy.dynamic.scaffold.subclass.ConstructorStrategy;
import net.bytebuddy.implementation.StubMethod;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.pool.TypePool;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import scala.Option;

/**
 * Several brokers in one JVM. The default quota of each is its number, which tells their beans
 * apart.
 */
class BrokerCallbacksTest {
    private static final MBeanServer JMX = ManagementFactory.getPlatformMBeanServer();
    private static final String FIRST = "kafka.server:type=ProducerIds";

    /** @param managers stands for the broker's QuotaManagers */
    private record Broker(KafkaApis apis, Object managers) {
        static Broker of(Class<?> apis, int number, Map<String, String> more) throws ReflectiveOperationException {
            Map<String, String> properties = new HashMap<>(Map.of(
                    "process.roles",
                    "broker",
                    "node.id",
                    Integer.toString(number),
                    "controller.quorum.voters",
                    "1000@localhost:9093",
                    "controller.listener.names",
                    "CONTROLLER",
                    Setting.RATE.key,
                    Integer.toString(number)));
            properties.putAll(more);
            Constructor<?> constructor = apis.getConstructors()[0];
            Object[] arguments = new Object[constructor.getParameterCount()];
            for (int i = 0; i < arguments.length; i++) {
                Class<?> type = constructor.getParameterTypes()[i];
                arguments[i] = type == int.class
                        ? (Object) number
                        : type == KafkaConfig.class ? KafkaConfig.fromProps(asProperties(properties)) : null;
            }
            return new Broker((KafkaApis) constructor.newInstance(arguments), new Object());
        }

        private static java.util.Properties asProperties(Map<String, String> all) {
            java.util.Properties properties = new java.util.Properties();
            properties.putAll(all);
            return properties;
        }

        void start() {
            BrokerCallbacks.created(apis, managers);
        }

        void stop() {
            BrokerCallbacks.closed(apis);
        }

        void quota(String user, double perHour) {
            assertTrue(QuotaCallbacks.interceptChange(
                    managers, new UserEntity(user), LiveQuotas.KEY, Option.apply((Object) perHour)));
        }
    }

    private final AgentRuntime runtime = Runtimes.fresh();
    private final FeatureState features = runtime.features;
    private final Lines lines = new Lines();
    private final List<Broker> started = new ArrayList<>();

    @BeforeEach
    void hooked() {
        features.hooksOf(Feature.REQUESTS).forEach(features::recordApplied);
        features.generation = Generation.ALL.get(0);
    }

    @AfterEach
    void close() {
        started.forEach(Broker::stop);
        lines.close();
    }

    private Broker broker(int number) throws Exception {
        return broker(number, Map.of());
    }

    private Broker broker(int number, Map<String, String> more) throws Exception {
        return broker(KafkaApis.class, number, more);
    }

    private Broker broker(Class<?> apis, int number, Map<String, String> more) throws Exception {
        Broker broker = Broker.of(apis, number, more);
        started.add(broker);
        return broker;
    }

    /** A subclass of the real KafkaApis with its constructor, as forks of Kafka have it. */
    private static Class<?> fork(String overridden) {
        return new ByteBuddy()
                .subclass(KafkaApis.class, ConstructorStrategy.Default.IMITATE_SUPER_CLASS_OPENING)
                .name("fork.ForkedApis")
                .method(ElementMatchers.named(overridden))
                .intercept(StubMethod.INSTANCE)
                .make()
                .load(KafkaApis.class.getClassLoader())
                .getLoaded();
    }

    @Test
    void a_fork_with_its_own_produce_handler_is_disabled_with_one_line() throws Exception {
        broker(fork("handleProduceRequest"), 1, Map.of()).start();
        assertEquals(Map.of(), guarded());
        assertEquals(
                List.of("Tollgate is disabled, so producer ID quotas are not enforced on this broker:"
                        + " unsupported fork of Kafka, which handles produce requests in fork.ForkedApis."
                        + " Producer state can fill the heap"),
                lines.soFar());
    }

    @Test
    void without_a_method_that_the_heap_needs_only_its_budget_is_off_with_one_line() throws Exception {
        ClassLoader kafka = KafkaApis.class.getClassLoader();
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(kafka);
        byte[] without = new ByteBuddy()
                .redefine(
                        TypePool.Default.of(real)
                                .describe(ProducerStateHook.MANAGER)
                                .resolve(),
                        real)
                .visit(new MemberRemoval().stripMethods(ElementMatchers.named("addProducerId")))
                .make()
                .getBytes();
        String name = ProducerStateHook.MANAGER.replace('.', '/');
        assertNull(new HookTransformer(features).transform(kafka, name, null, null, without));
        assertEquals(List.of(), lines.soFar(), "a tool that loads the class gets no line");

        broker(1).start();
        assertEquals(Map.of(1, FIRST), guarded());
        assertEquals(0L, JMX.getAttribute(new ObjectName(FIRST), "HeapBudgetBytes"));
        assertTrue(attribute(1, "PartsOffNames").toString().contains("heap-budget"));
        assertTrue(attribute(1, "PartsOffNames").toString().contains("old-producers"));
        assertTrue((Long) attribute(1, "PartsOff") > 0);
        List<String> said =
                lines.soFar().stream().filter(line -> line.contains("heap")).toList();
        assertEquals(2, said.size(), said.toString());
        assertTrue(said.get(0).matches("Tollgate does not bound the heap .*addProducerId.* is missing.*"), said.get(0));
        assertTrue(said.get(0).contains("it charges a running producer again"), said.get(0));
        String commit = attribute(1, "Commit").equals("unknown") ? "" : ", commit " + attribute(1, "Commit");
        assertTrue(said.get(1).endsWith(", no heap budget, version " + attribute(1, "Version") + commit), said.get(1));
    }

    @Test
    void where_entries_cannot_be_packed_old_producers_are_still_known(@TempDir File folder) throws Exception {
        byte[] hooked = ProducerStateHookTest.hookedManager(
                features, ProducerStateHookTest.kafkaWithField(ProducerStateEntry.class, Modifier.PRIVATE));
        broker(1).start();
        String partsOff = attribute(1, "PartsOffNames").toString();
        assertTrue(partsOff.contains("heap-budget") && !partsOff.contains("old-producers"), partsOff);
        List<String> said = lines.soFar().stream()
                .filter(line -> line.startsWith("Tollgate does not bound"))
                .toList();
        assertEquals(1, said.size(), said.toString());
        assertTrue(said.get(0).contains("novelty") && !said.get(0).contains("charges"), said.get(0));

        Class<?> type = new ByteArrayClassLoader.ChildFirst(
                        KafkaApis.class.getClassLoader(), Map.of(ProducerStateHook.MANAGER, hooked))
                .loadClass(ProducerStateHook.MANAGER);
        Object manager = type.getConstructors()[0].newInstance(
                new TopicPartition("orders", 0), folder, 1, new ProducerStateManagerConfig(1, false), Time.SYSTEM);
        Method load = type.getDeclaredMethod("loadProducerEntry", ProducerStateEntry.class);
        load.setAccessible(true);
        PackedEntry entry = new PackedEntry(7, (short) 0, 0, 0, PackedEntry.NONE, new long[0]);
        load.invoke(manager, KafkaEntries.fromPacked(List.of(entry)).get(0));
        assertTrue(runtime.oldProducers.contains(7, List.of("other"), "orders"::equals));
        assertFalse(runtime.oldProducers.contains(8, List.of("orders"), topic -> true));
        assertEquals(0L, attribute(1, "Faults"));
        Reference.reachabilityFence(manager);
    }

    @Test
    void a_fork_that_keeps_kafkas_produce_handler_is_guarded() throws Exception {
        broker(fork("handleFetchRequest"), 1, Map.of()).start();
        assertEquals(Map.of(1, FIRST), guarded());
    }

    @Test
    void a_broker_with_too_little_memory_for_its_users_is_guarded_and_warns() throws Exception {
        broker(1, Map.of(Setting.MAX_USERS.key, "100000")).start();
        assertEquals(Map.of(1, FIRST), guarded());
        assertEquals(
                1,
                lines.soFar().stream()
                        .filter(line -> line.startsWith("Tollgate has memory for"))
                        .count());
    }

    /** With ZooKeeper and control.plane.listener.name, a broker has a second one. */
    @Test
    void a_second_kafka_apis_of_a_broker_leaves_the_first_one_guarded() throws Exception {
        Broker broker = broker(1);
        broker.start();
        new Broker(Broker.of(KafkaApis.class, 2, Map.of()).apis, broker.managers).start();
        assertEquals(Map.of(1, FIRST), guarded());
        broker.quota("alice", 5);
        assertEquals(1L, attribute(1, "OwnQuotas"));
    }

    /** The names of the beans with the sums, by broker number. */
    private static Map<Integer, String> guarded() throws Exception {
        Map<Integer, String> names = new TreeMap<>();
        for (ObjectName name : JMX.queryNames(new ObjectName(FIRST + ",*"), null)) {
            names.put(((Double) JMX.getAttribute(name, "DefaultQuotaPerHour")).intValue(), name.getCanonicalName());
        }
        return names;
    }

    private static Object attribute(int broker, String attribute) throws Exception {
        return JMX.getAttribute(new ObjectName(guarded().get(broker)), attribute);
    }

    /** Runs {@code what} for all brokers at the same moment, each on its own thread. */
    private static void together(List<Broker> brokers, java.util.function.Consumer<Broker> what) throws Exception {
        CyclicBarrier start = new CyclicBarrier(brokers.size());
        ExecutorService threads = Executors.newFixedThreadPool(brokers.size());
        try {
            List<Callable<Void>> calls = new ArrayList<>();
            brokers.forEach(broker -> calls.add(() -> {
                start.await();
                what.accept(broker);
                return null;
            }));
            for (Future<Void> call : threads.invokeAll(calls)) {
                call.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void brokers_that_start_and_stop_at_the_same_time_are_each_guarded_and_leave_nothing_behind() throws Exception {
        for (int round = 0; round < 20; round++) {
            List<Broker> brokers = new ArrayList<>();
            for (int number = 1; number <= 8; number++) {
                brokers.add(broker(number));
            }
            together(brokers, Broker::start);
            assertEquals(Set.of(1, 2, 3, 4, 5, 6, 7, 8), guarded().keySet());
            Set<String> names = new TreeSet<>(Set.of(FIRST));
            IntStream.rangeClosed(2, 8)
                    .forEach(instance -> names.add("kafka.server:instance=" + instance + ",type=ProducerIds"));
            assertEquals(names, new TreeSet<>(guarded().values()));
            together(brokers, Broker::stop);
            assertEquals(Map.of(), guarded());
        }
    }

    @Test
    void the_first_broker_after_all_others_have_closed_has_the_plain_names() throws Exception {
        for (int number = 1; number <= 3; number++) {
            Broker broker = broker(number);
            broker.start();
            assertEquals(Map.of(number, FIRST), guarded());
            broker.stop();
        }
    }

    @Test
    void a_quota_reaches_only_its_own_broker_even_if_it_comes_before_the_start() throws Exception {
        Broker one = broker(1);
        Broker two = broker(2);
        two.quota("early", 5);
        one.start();
        two.start();
        assertEquals(0L, attribute(1, "OwnQuotas"));
        assertEquals(1L, attribute(2, "OwnQuotas"));
        one.quota("alice", 5);
        one.quota("bob", 5);
        assertEquals(2L, attribute(1, "OwnQuotas"));
        assertEquals(1L, attribute(2, "OwnQuotas"));
    }

    @Test
    void a_broker_that_is_off_or_unguarded_takes_nothing_from_the_others() throws Exception {
        Broker one = broker(1);
        one.start();
        Broker off = broker(2, Map.of(Setting.MODE.key, "off"));
        off.start();
        Broker wrong = broker(fork("handleProduceRequest"), 3, Map.of());
        wrong.start();
        assertEquals(Set.of(1), guarded().keySet());
        one.quota("alice", 5);
        assertEquals(1L, attribute(1, "OwnQuotas"));
        assertEquals(
                false,
                QuotaCallbacks.interceptChange(
                        wrong.managers, new UserEntity("alice"), LiveQuotas.KEY, Option.apply((Object) 5.0)),
                "Kafka says itself that it ignores the key");
        assertEquals(
                List.of(
                        "Tollgate is off: producer.id.quota.mode = off; node.id = 2",
                        "Tollgate is disabled, so producer ID quotas are not enforced on this broker:"
                                + " unsupported fork of Kafka, which handles produce requests in fork.ForkedApis;"
                                + " node.id = 3."
                                + " Producer state can fill the heap"),
                lines.soFar().stream().filter(line -> line.contains("node.id")).toList());
    }

    @ParameterizedTest
    @CsvSource({
        "max.throttle.ms, 30s, enforce",
        "default.rate, 0, enforce",
        "max.users, 1000000, enforce",
        "mode, disabled, pack"
    })
    void a_wrong_value_of_the_quota_switches_off_the_quotas_alone(String name, String value, String mode)
            throws Exception {
        Broker broker = broker(1, Map.of("producer.id.quota." + name, value));
        broker.start();
        ObjectName bean = new ObjectName(FIRST);
        assertEquals(Double.NaN, JMX.getAttribute(bean, "DefaultQuotaPerHour"));
        assertEquals(mode, JMX.getAttribute(bean, "Mode"));
        assertTrue(features.parts.isOff(Part.QUOTAS));
        assertEquals(
                false,
                QuotaCallbacks.interceptChange(
                        broker.managers, new UserEntity("alice"), LiveQuotas.KEY, Option.apply((Object) 5.0)));
        String beginning = "Tollgate is disabled, so producer ID quotas are not enforced on this broker: "
                + "producer.id.quota." + name + " = " + value + ": must be ";
        assertTrue(lines.soFar().stream().anyMatch(line -> line.startsWith(beginning)), lines.soFar()::toString);
    }

    @Test
    void a_wrong_value_of_the_heap_switches_off_nothing() throws Exception {
        broker(1, Map.of(Setting.HEAP_SHARE.key, "25%")).start();
        assertEquals(Set.of(1), guarded().keySet());
        String beginning = "Tollgate is disabled in part: it ignores producer.id.quota.heap.share = 25%: must be 0 to";
        assertTrue(lines.soFar().stream().anyMatch(line -> line.startsWith(beginning)), lines.soFar()::toString);
    }

    /** Nothing tells the agent when a controller closes, so the collector must free its quotas. */
    @Test
    void the_quotas_of_a_closed_controller_are_freed() throws Exception {
        Object managers = new Object();
        assertTrue(QuotaCallbacks.interceptChange(
                managers, new UserEntity("alice"), LiveQuotas.KEY, Option.apply((Object) 5.0)));
        WeakReference<LiveQuotas> quotas = new WeakReference<>(QuotaCallbacks.of(managers));
        managers = null;
        long deadline = System.nanoTime() + 60_000_000_000L;
        while (quotas.get() != null) {
            assertTrue(System.nanoTime() < deadline, "still held");
            System.gc();
            QuotaCallbacks.of(this);
        }
    }
}
