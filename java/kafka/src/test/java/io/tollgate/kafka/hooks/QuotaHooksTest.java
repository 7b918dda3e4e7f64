package io.tollgate.kafka.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.LiveQuotas;
import io.tollgate.kafka.log.Lines;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import kafka.server.metadata.ClientIdEntity;
import kafka.server.metadata.DefaultUserEntity$;
import kafka.server.metadata.ExplicitUserExplicitClientIdEntity;
import kafka.server.metadata.QuotaEntity;
import kafka.server.metadata.UserEntity;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.dynamic.ClassFileLocator;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.quota.QuotaFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/** Hooks Kafka's own quota classes, and leaves classes alone that differ from them. */
class QuotaHooksTest {
    private static final ClassLoader KAFKA = QuotaHooksTest.class.getClassLoader();
    private static final String CONFIG = "org.apache.kafka.server.config.QuotaConfig";
    private static final String CONTROLLER = "org.apache.kafka.controller.ClientQuotaControlManager";
    private static final String MANAGER = "kafka.server.metadata.ClientQuotaMetadataManager";

    /**
     * Defines one class from given bytes and its inner classes unchanged. The parent has the rest.
     */
    private static final class Single extends ClassLoader {
        private final String name;
        private final byte[] code;

        Single(String name, byte[] code) {
            super(KAFKA);
            this.name = name;
            this.code = code;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            boolean itself = name.equals(this.name);
            if (!itself && !name.startsWith(this.name + "$")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            try {
                byte[] defined = itself ? code : codeOf(name);
                return defineClass(name, defined, 0, defined.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }

    private final FeatureState features = Runtimes.fresh().features;
    private final Lines lines = new Lines();
    /** Stands for a broker's QuotaManagers. */
    private final Object managers = new Object();

    @AfterEach
    void close() {
        lines.close();
    }

    private static byte[] codeOf(String name) throws IOException {
        return ClassFileLocator.ForClassLoader.of(KAFKA).locate(name).resolve();
    }

    private byte[] transform(String name, byte[] code) {
        return new HookTransformer(features).transform(KAFKA, name.replace('.', '/'), null, null, code);
    }

    private Class<?> hooked(String name) throws Exception {
        byte[] code = transform(name, codeOf(name));
        assertNotNull(code);
        return Class.forName(name, true, new Single(name, code));
    }

    @Test
    void the_lists_of_quotas_gain_ours_and_lose_none() throws Exception {
        Class<?> config = hooked(CONFIG);
        for (String list : List.of("userAndClientQuotaConfigs", "scramMechanismsPlusUserAndClientQuotaConfigs")) {
            ConfigDef stock = (ConfigDef) Class.forName(CONFIG).getMethod(list).invoke(null);
            ConfigDef ours = (ConfigDef) config.getMethod(list).invoke(null);
            assertFalse(stock.names().contains("producer_ids_rate"));
            assertEquals(stock.names().size() + 1, ours.names().size());
            assertTrue(ours.names().containsAll(stock.names()));
            assertEquals(ConfigDef.Type.DOUBLE, ours.configKeys().get("producer_ids_rate").type);
            // Brokers with ZooKeeper check values like this.
            assertEquals(0.5, ours.parse(Map.of("producer_ids_rate", "0.5")).get("producer_ids_rate"));
            for (String value : List.of("0", "-1", "NaN", "Infinity")) {
                assertEquals(
                        "Quota producer_ids_rate must be a finite number greater than 0",
                        assertThrows(
                                        InvalidRequestException.class,
                                        () -> ours.parse(Map.of("producer_ids_rate", value)))
                                .getMessage());
            }
        }
        ConfigDef ip = (ConfigDef) config.getMethod("ipConfigs").invoke(null);
        assertFalse(ip.names().contains("producer_ids_rate"), "an address has none");
        Method asked = config.getMethod("isClientOrUserQuotaConfig", String.class);
        assertEquals(true, asked.invoke(null, "producer_ids_rate"));
        assertEquals(true, asked.invoke(null, "producer_byte_rate"));
        assertEquals(false, asked.invoke(null, "producer_ids_rates"));
        assertEquals(List.of(), lines.soFar());
    }

    @Test
    void the_controllers_check_refuses_what_is_not_finite_and_says_so_itself() throws Exception {
        Method check =
                hooked(CONTROLLER).getDeclaredMethod("validateQuotaKeyValue", Map.class, String.class, double.class);
        check.setAccessible(true);
        Map<String, ConfigDef.ConfigKey> keys = ((ConfigDef)
                        hooked(CONFIG).getMethod("userAndClientQuotaConfigs").invoke(null))
                .configKeys();
        assertEquals(ApiError.NONE, check.invoke(null, keys, "producer_ids_rate", 0.5));
        for (double value : new double[] {Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY}) {
            assertEquals(
                    "Quota producer_ids_rate must be a finite number",
                    ((ApiError) check.invoke(null, keys, "producer_ids_rate", value)).message());
        }
        assertEquals(
                "Quota producer_ids_rate must be greater than 0",
                ((ApiError) check.invoke(null, keys, "producer_ids_rate", 0.0)).message());
        assertEquals(ApiError.NONE, check.invoke(null, keys, "request_percentage", 0.5));
    }

    @Test
    void changes_of_our_quota_come_here_and_others_go_to_kafka() throws Exception {
        Class<?> type = hooked(MANAGER);
        Constructor<?> made = QuotaFactory.QuotaManagers.class.getConstructors()[0];
        Object managers = made.newInstance(new Object[made.getParameterCount()]);
        Object manager = type.getConstructors()[0].newInstance(managers, null);
        LiveQuotas quotas = QuotaCallbacks.of(managers);
        Method change =
                type.getDeclaredMethod("handleUserClientQuotaChange", QuotaEntity.class, String.class, Option.class);
        change.setAccessible(true);
        change.invoke(manager, new UserEntity("alice"), "producer_ids_rate", Option.apply((Object) 3.0));
        change.invoke(manager, DefaultUserEntity$.MODULE$, "producer_ids_rate", Option.apply((Object) 5.0));
        assertEquals(1, quotas.users());
        assertEquals(5, quotas.defaultPerHour());
        change.invoke(
                manager,
                new ExplicitUserExplicitClientIdEntity("alice", "app"),
                "producer_ids_rate",
                Option.apply((Object) 3.0));
        change.invoke(manager, new ClientIdEntity("app"), "producer_ids_rate", Option.empty());
        assertEquals(List.of(), lines.soFar(), "no broker yet, and a controller never gets one");
        change.invoke(manager, new UserEntity("alice"), "producer_ids_rate", Option.empty());
        assertEquals(0, quotas.users());

        // It has no QuotaManagers, so every call that reaches Kafka's code fails there.
        Object empty = type.getConstructors()[0].newInstance(null, null);
        Exception reached = assertThrows(
                InvocationTargetException.class,
                () -> change.invoke(empty, new UserEntity("alice"), "producer_byte_rate", Option.apply((Object) 3.0)));
        assertEquals(NullPointerException.class, reached.getCause().getClass());
    }

    @Test
    void a_change_that_cannot_be_read_stays_here_with_one_line() {
        assertTrue(QuotaCallbacks.interceptChange(managers, new UserEntity("alice"), "producer_ids_rate", "no option"));
        assertTrue(QuotaCallbacks.interceptChange(
                managers, new UserEntity("alice"), "producer_ids_rate", Option.apply("no number")));
        assertEquals(
                2,
                lines.soFar().stream()
                        .filter(line -> line.equals("Tollgate could not apply producer_ids_rate of UserEntity(alice)."
                                + " The change has no effect. Please report this error"))
                        .count());
        assertEquals(0, QuotaCallbacks.of(managers).users());
    }

    @Test
    void on_an_unguarded_broker_kafka_says_itself_that_it_ignores_the_key() {
        QuotaCallbacks.of(managers).disable();
        assertFalse(QuotaCallbacks.interceptChange(
                managers, new UserEntity("alice"), "producer_ids_rate", Option.apply((Object) 3.0)));
        assertFalse(QuotaCallbacks.interceptChange(
                managers, new UserEntity("alice"), "producer_byte_rate", Option.apply((Object) 3.0)));
    }

    @Test
    void with_zookeeper_the_agent_says_it_because_kafka_does_not() {
        QuotaCallbacks.of(managers).disable();
        QuotaCallbacks.changedInZooKeeper(
                managers, Option.apply("bob"), Option.empty(), Map.of("producer_byte_rate", "3"));
        QuotaCallbacks.changedInZooKeeper(
                managers, Option.apply("CN%3Dalice"), Option.empty(), Map.of("producer_ids_rate", "3"));
        assertEquals(
                List.of("Tollgate ignores a quota, because it does not guard this broker:"
                        + " producer_ids_rate of user CN=alice"),
                lines.soFar());
    }

    @Test
    void no_other_class_is_touched() throws Exception {
        assertNull(transform("kafka.server.metadata.UserEntity", codeOf("kafka.server.metadata.UserEntity")));
        assertNull(new HookTransformer(features).transform(KAFKA, null, null, null, codeOf(CONFIG)));
        assertEquals(List.of(), lines.soFar());
    }

    @ParameterizedTest
    @CsvSource({
        CONFIG + ", Tollgate cannot make the quota producer_ids_rate known to Kafka,"
                + " 'It cannot be set, and producer.id.quota.default.rate applies to all users'",
        CONTROLLER + ", Tollgate cannot check values of the quota producer_ids_rate,"
                + " 'Kafka accepts values that have no effect, such as NaN or one for the default client ID'",
        MANAGER + ", Tollgate ignores the quota producer_ids_rate, producer.id.quota.default.rate applies to all users",
    })
    void a_class_without_the_hooked_method_is_left_alone_with_one_line(
            String name, String problem, String consequence) {
        assertNull(transform(
                name, new ByteBuddy().subclass(Object.class).name(name).make().getBytes()));
        assertEquals(1, lines.soFar().size(), lines.soFar().toString());
        String line = lines.soFar().get(0);
        assertTrue(line.startsWith(problem + ": unsupported Kafka version (" + name + "."), line);
        assertTrue(line.endsWith(" is missing). " + consequence), line);
    }

    private void hookAll() throws Exception {
        for (String name : List.of(CONFIG, CONTROLLER, MANAGER)) {
            assertNotNull(transform(name, codeOf(name)));
        }
    }

    @Test
    void a_broker_with_all_hooks_hears_of_live_quotas() throws Exception {
        hookAll();
        assertTrue(features.hearsOfQuotas(KAFKA, Map.of("process.roles", "broker")));
        assertEquals(List.of(), lines.soFar());
    }

    /** As when a new Kafka version moves the class: no class of its name is ever loaded. */
    @Test
    void a_hook_whose_class_has_moved_is_reported_with_its_consequence() throws Exception {
        hookAll();
        ClassLoader without = new ClassLoader(KAFKA) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.equals(MANAGER)) {
                    throw new ClassNotFoundException(name);
                }
                return super.loadClass(name, resolve);
            }
        };
        assertFalse(features.hearsOfQuotas(without, Map.of("process.roles", "broker")));
        assertEquals(
                List.of("Tollgate ignores the quota producer_ids_rate: unsupported Kafka version (" + MANAGER
                        + " is missing). producer.id.quota.default.rate applies to all users"),
                lines.soFar());
    }

    /** No hook of KafkaApis runs then, so nothing else would say that the quota has no effect. */
    @Test
    void a_kafka_whose_request_handler_has_moved_is_reported() throws Exception {
        ClassLoader without = new ClassLoader(KAFKA) {
            @Override
            public java.net.URL getResource(String resource) {
                return resource.equals("kafka/server/KafkaApis.class") ? null : super.getResource(resource);
            }
        };
        new HookTransformer(features).transform(without, MANAGER.replace('.', '/'), null, null, codeOf(MANAGER));
        assertEquals(1, lines.soFar().size(), lines.soFar().toString());
        assertTrue(lines.soFar().get(0).matches("Tollgate is disabled.*kafka.server.KafkaApis is missing.*"));
        assertFalse(QuotaCallbacks.interceptChange(
                managers, new UserEntity("alice"), "producer_ids_rate", Option.apply((Object) 3.0)));
    }

    @Test
    void a_loaded_class_that_the_jvm_will_not_change_costs_only_its_own_hook() throws Exception {
        List<String> tried = new ArrayList<>();
        InvocationHandler jvm = (proxy, method, arguments) -> switch (method.getName()) {
            case "getAllLoadedClasses" -> new Class<?>[] {Class.forName(CONTROLLER), Class.forName(CONFIG)};
            case "retransformClasses" -> {
                tried.add(((Class<?>[]) arguments[0])[0].getName());
                if (tried.size() == 1) {
                    throw new UnmodifiableClassException();
                }
                yield null;
            }
            default -> null;
        };
        HookTransformer.install(
                (Instrumentation) Proxy.newProxyInstance(KAFKA, new Class<?>[] {Instrumentation.class}, jvm));
        assertEquals(List.of(CONTROLLER, CONFIG), tried);
        assertEquals(1, lines.soFar().size(), lines.soFar().toString());
        assertTrue(
                lines.soFar().get(0).startsWith("Tollgate cannot check values"),
                lines.soFar().get(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {CONFIG, CONTROLLER, MANAGER})
    void a_damaged_class_file_is_left_alone_with_one_line(String name) {
        assertNull(transform(name, new byte[] {1, 2, 3}));
        assertEquals(1, lines.soFar().size(), lines.soFar().toString());
    }

    @Test
    void a_class_that_the_hooks_use_must_be_there() throws Exception {
        String user = "kafka.server.metadata.UserEntity";
        ClassLoader other = new ClassLoader(KAFKA) {
            @Override
            public java.io.InputStream getResourceAsStream(String resource) {
                return resource.equals(user.replace('.', '/') + ".class")
                        ? new java.io.ByteArrayInputStream(new ByteBuddy()
                                .subclass(Object.class)
                                .name(user)
                                .make()
                                .getBytes())
                        : super.getResourceAsStream(resource);
            }
        };
        assertNull(
                new HookTransformer(features).transform(other, MANAGER.replace('.', '/'), null, null, codeOf(MANAGER)));
        assertEquals(
                List.of("Tollgate ignores the quota producer_ids_rate: unsupported Kafka version"
                        + " (kafka.server.metadata.UserEntity.user()Ljava/lang/String; is missing)."
                        + " producer.id.quota.default.rate applies to all users"),
                lines.soFar());
    }
}
