package io.tollgate.kafka.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Generation;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.log.Lines;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.MemberRemoval;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.implementation.StubMethod;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.SimpleRemapper;
import net.bytebuddy.matcher.ElementMatchers;
import net.bytebuddy.pool.TypePool;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hooks the real KafkaApis, and leaves a different class with that name alone. */
class RequestHooksTest {
    private static final String COORDINATOR = "kafka/coordinator/transaction/TransactionCoordinator";
    private static final ClassLoader KAFKA = RequestHooksTest.class.getClassLoader();
    private static final Generation NEWEST = Generation.ALL.get(0);

    /** Defines one class from given bytes and leaves all others to its parent. */
    private static final class Single extends ClassLoader {
        private final byte[] code;

        Single(byte[] code) {
            super(KAFKA);
            this.code = code;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.equals(CompatibilityCheck.KAFKA_APIS)) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded != null ? loaded : defineClass(name, code, 0, code.length);
        }
    }

    private record Outcome(byte[] code, List<String> log) {}

    private final FeatureState features = new FeatureState(Hooks::of);

    private Outcome transform(String internalName, byte[] code) {
        try (Lines lines = new Lines()) {
            byte[] result = new HookTransformer(features).transform(KAFKA, internalName, null, null, code);
            return new Outcome(result, lines.soFar());
        }
    }

    private static byte[] realKafkaApis() throws Exception {
        return ClassFileLocator.ForClassLoader.of(KAFKA)
                .locate(CompatibilityCheck.KAFKA_APIS)
                .resolve();
    }

    private static byte[] otherKafkaApis(Class<?>... parameters) {
        return new ByteBuddy()
                .subclass(Object.class)
                .name(CompatibilityCheck.KAFKA_APIS)
                .defineMethod(CompatibilityCheck.HANDLE_PRODUCE, void.class, Modifier.PUBLIC)
                .withParameters((java.lang.reflect.Type[]) parameters)
                .intercept(StubMethod.INSTANCE)
                .make()
                .getBytes();
    }

    @Test
    void the_real_kafka_belongs_to_one_generation() {
        TypePool pool = TypePool.Default.of(ClassFileLocator.ForClassLoader.of(KAFKA));
        List<String> matching = Generation.ALL.stream()
                .filter(generation ->
                        CompatibilityCheck.missing(generation, pool).isEmpty())
                .map(Generation::name)
                .toList();
        assertEquals(List.of(NEWEST.name()), matching);
    }

    @Test
    void the_real_kafka_apis_is_hooked_and_passes_the_verifier() throws Exception {
        Outcome outcome = transform("kafka/server/KafkaApis", realKafkaApis());
        assertEquals(List.of(), outcome.log);
        assertNotNull(outcome.code);
        Class<?> hooked = Class.forName(CompatibilityCheck.KAFKA_APIS, true, new Single(outcome.code));
        assertTrue(hooked.getDeclaredMethods().length > 100);
        String text = new String(outcome.code, StandardCharsets.ISO_8859_1);
        for (String call : List.of(
                "io/tollgate/kafka/hooks/BrokerCallbacks",
                "created",
                "closed",
                "interceptProduce",
                "interceptAddToTransaction",
                "interceptEndTransaction",
                "interceptInit",
                "initHandled")) {
            assertTrue(text.contains(call), call);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"handleAddPartitionsToTxnRequest", "handleAddOffsetsToTxnRequest", "handleEndTxnRequest"})
    void without_a_method_of_transactions_the_rest_is_hooked_with_one_line(String absent) throws Exception {
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(KAFKA);
        byte[] without = new ByteBuddy()
                .redefine(
                        TypePool.Default.of(real)
                                .describe(CompatibilityCheck.KAFKA_APIS)
                                .resolve(),
                        real)
                .visit(new MemberRemoval().stripMethods(ElementMatchers.named(absent)))
                .make()
                .getBytes();
        Outcome outcome = transform("kafka/server/KafkaApis", without);
        assertEquals(
                List.of("Tollgate does not check transactions: unsupported Kafka version (kafka.server.KafkaApis."
                        + absent
                        + "(Lorg/apache/kafka/network/Request;Lorg/apache/kafka/server/common/RequestLocal;)V is"
                        + " missing). Produce requests are checked, but users can exceed their quota by aborting"
                        + " transactions"),
                outcome.log);
        String text = new String(outcome.code, StandardCharsets.ISO_8859_1);
        assertTrue(text.contains("interceptProduce"));
        assertFalse(text.contains("interceptAddToTransaction"));
        assertFalse(text.contains("interceptEndTransaction"));
        assertFalse(text.contains("interceptInit"));
    }

    @Test
    void without_the_method_that_gives_producer_ids_the_rest_is_hooked_with_one_line() throws Exception {
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(KAFKA);
        byte[] without = new ByteBuddy()
                .redefine(
                        TypePool.Default.of(real)
                                .describe(CompatibilityCheck.KAFKA_APIS)
                                .resolve(),
                        real)
                .visit(new MemberRemoval().stripMethods(ElementMatchers.named("handleInitProducerIdRequest")))
                .make()
                .getBytes();
        Outcome outcome = transform("kafka/server/KafkaApis", without);
        assertEquals(
                List.of("Tollgate does not check new transactional IDs"),
                outcome.log.stream().map(line -> line.split(":")[0]).toList());
        assertTrue(new String(outcome.code, StandardCharsets.ISO_8859_1).contains("interceptAddToTransaction"));
    }

    @Test
    void transactions_are_checked_if_the_coordinator_has_another_package() throws Exception {
        String moved = "org/apache/kafka/coordinator/transaction/TransactionCoordinator";
        byte[] coordinator;
        try (InputStream stock = KAFKA.getResourceAsStream(COORDINATOR + ".class")) {
            coordinator = withCoordinator(moved, stock.readAllBytes());
        }
        ClassLoader later = new ClassLoader(KAFKA) {
            @Override
            public InputStream getResourceAsStream(String name) {
                if (name.equals(moved + ".class")) {
                    return new ByteArrayInputStream(coordinator);
                }
                return name.equals(COORDINATOR + ".class") ? null : super.getResourceAsStream(name);
            }
        };
        try (Lines lines = new Lines()) {
            byte[] apis = withCoordinator(moved, realKafkaApis());
            byte[] code = new HookTransformer(features).transform(later, "kafka/server/KafkaApis", null, null, apis);
            assertEquals(List.of(), lines.soFar());
            assertTrue(new String(code, StandardCharsets.ISO_8859_1).contains("interceptAddToTransaction"));
        }
    }

    private static byte[] withCoordinator(String name, byte[] code) {
        ClassWriter out = new ClassWriter(0);
        new ClassReader(code).accept(new ClassRemapper(out, new SimpleRemapper(Opcodes.ASM9, COORDINATOR, name)), 0);
        return out.toByteArray();
    }

    @Test
    void a_hook_is_left_out_if_kafka_lacks_what_its_adapter_uses() throws Exception {
        byte[] empty = new ByteBuddy()
                .subclass(Object.class)
                .name("kafka.coordinator.transaction.TransactionCoordinator")
                .make()
                .getBytes();
        ClassLoader without = new ClassLoader(KAFKA) {
            @Override
            public InputStream getResourceAsStream(String name) {
                return name.endsWith("/TransactionCoordinator.class")
                        ? new ByteArrayInputStream(empty)
                        : super.getResourceAsStream(name);
            }
        };
        try (Lines lines = new Lines()) {
            byte[] code = new HookTransformer(features)
                    .transform(without, "kafka/server/KafkaApis", null, null, realKafkaApis());
            assertEquals(
                    List.of("Tollgate does not check transactions"),
                    lines.soFar().stream().map(line -> line.split(":")[0]).toList());
            assertTrue(lines.soFar().get(0).contains("TransactionCoordinator.handleDescribeTransactions("));
            String text = new String(code, StandardCharsets.ISO_8859_1);
            assertTrue(text.contains("interceptProduce"));
            assertFalse(text.contains("interceptAddToTransaction"));
        }
    }

    @Test
    void no_other_class_is_touched() throws Exception {
        Outcome outcome = transform("kafka/server/ReplicaManager", realKafkaApis());
        assertNull(outcome.code);
        assertEquals(List.of(), outcome.log);
    }

    @Test
    void a_kafka_apis_with_another_produce_method_is_left_alone_with_one_line() throws Exception {
        for (byte[] code :
                List.of(otherKafkaApis(), otherKafkaApis(Object.class), otherKafkaApis(String.class, Object.class))) {
            Outcome outcome = transform("kafka/server/KafkaApis", code);
            assertNull(outcome.code);
            assertEquals(1, outcome.log.size(), outcome.log.toString());
            String line = outcome.log.get(0).replaceFirst("and [1-9][0-9]* more", "and N more");
            assertEquals(
                    "Tollgate is disabled, so producer ID quotas are not enforced on this broker:"
                            + " unsupported Kafka version. Use a Tollgate release that supports it (compared with"
                            + " Kafka 4.4 it lacks"
                            + " kafka.server.KafkaApis.handleProduceRequest(Lorg/apache/kafka/network/Request;"
                            + "Lorg/apache/kafka/server/common/RequestLocal;)V and N more)."
                            + " Producer state can fill the heap",
                    line);
        }
    }

    @Test
    void a_damaged_class_file_is_left_alone_with_one_line() throws Exception {
        Outcome outcome = transform("kafka/server/KafkaApis", new byte[] {1, 2, 3});
        assertNull(outcome.code);
        assertEquals(1, outcome.log.size(), outcome.log.toString());
        assertTrue(outcome.log.get(0).startsWith("Tollgate is disabled"), outcome.log.get(0));
    }

    @Test
    void each_missing_class_that_the_adapter_uses_is_reported() throws Exception {
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(KAFKA);
        Set<CompatibilityCheck.Member> used = NEWEST.code().stream()
                .flatMap(code -> CompatibilityCheck.usedBy(code.getName()).stream())
                .collect(Collectors.toSet());
        assertTrue(used.size() > 30, used.toString());
        for (String owner : List.of(
                "kafka.server.ReplicaManager",
                "org.apache.kafka.storage.internals.log.UnifiedLog",
                "org.apache.kafka.server.quota.ThrottleCallback",
                "org.apache.kafka.common.record.internal.MemoryRecords")) {
            assertTrue(used.stream().anyMatch(member -> member.owner().equals(owner)), owner);
            byte[] empty =
                    new ByteBuddy().subclass(Object.class).name(owner).make().getBytes();
            TypePool pool =
                    TypePool.Default.of(new ClassFileLocator.Compound(ClassFileLocator.Simple.of(owner, empty), real));
            List<String> missing = CompatibilityCheck.missing(NEWEST, pool);
            if (used.stream().anyMatch(member -> member.owner().equals(owner) && member.name() != null)) {
                assertTrue(!missing.isEmpty() && missing.get(0).startsWith(owner), owner + ": " + missing);
            }
        }
    }

    @Test
    void a_log_without_its_lock_is_reported() throws Exception {
        String owner = "org.apache.kafka.storage.internals.log.UnifiedLog";
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(KAFKA);
        byte[] renamed = new ByteBuddy()
                .redefine(TypePool.Default.of(real).describe(owner).resolve(), real)
                .visit(new MemberRemoval().stripFields(ElementMatchers.named("lock")))
                .make()
                .getBytes();
        TypePool pool =
                TypePool.Default.of(new ClassFileLocator.Compound(ClassFileLocator.Simple.of(owner, renamed), real));
        assertEquals(List.of(owner + ".lock Ljava/lang/Object;"), CompatibilityCheck.missing(NEWEST, pool));
    }

    /** The real Kafka, but one of its classes lacks a method. */
    private static ClassLoader kafkaWithout(String owner, String method) {
        ClassFileLocator real = ClassFileLocator.ForClassLoader.of(KAFKA);
        byte[] without = new ByteBuddy()
                .redefine(TypePool.Default.of(real).describe(owner).resolve(), real)
                .visit(new MemberRemoval().stripMethods(ElementMatchers.named(method)))
                .make()
                .getBytes();
        return new ClassLoader(KAFKA) {
            @Override
            public InputStream getResourceAsStream(String name) {
                return name.equals(owner.replace('.', '/') + ".class")
                        ? new ByteArrayInputStream(without)
                        : super.getResourceAsStream(name);
            }
        };
    }

    @ParameterizedTest
    @CsvSource({
        "kafka.server.KafkaConfig, addReconfigurable, ,",
        "kafka.server.KafkaConfig, dynamicConfig, ,",
        "kafka.network.RequestChannel, sendRequest, DELAYS, Tollgate does not let requests wait",
        "org.apache.kafka.server.AuthHelper, authorize, AUTHORIZATION, Tollgate does not ask the authorizer"
    })
    void an_optional_part_that_is_missing_leaves_all_hooks(String owner, String method, Part part, String line)
            throws Exception {
        try (Lines lines = new Lines()) {
            byte[] code = new HookTransformer(features)
                    .transform(kafkaWithout(owner, method), "kafka/server/KafkaApis", null, null, realKafkaApis());
            String text = new String(code, StandardCharsets.ISO_8859_1);
            assertTrue(text.contains("interceptProduce") && text.contains("interceptInit"));
            assertEquals(
                    line == null ? List.of() : List.of(line),
                    lines.soFar().stream().map(said -> said.split(":")[0]).toList());
            assertTrue(part == null || features.parts.isOff(part));
        }
    }

    @Test
    void a_kafka_that_has_renamed_all_hooked_classes_gets_one_line_and_a_client_none() {
        ClassLoader renamed = new ClassLoader(null) {};
        HookTransformer transformer = new HookTransformer(features);
        try (Lines lines = new Lines()) {
            transformer.transform(renamed, "org/apache/kafka/clients/producer/KafkaProducer", null, null, new byte[0]);
            assertEquals(List.of(), lines.soFar());
            for (String name : List.of("BrokerServer", "ReplicaManager", "RequestHandlers")) {
                assertNull(transformer.transform(renamed, "org/apache/kafka/broker/" + name, null, null, new byte[0]));
            }
            assertEquals(1, lines.soFar().size(), lines.soFar().toString());
            assertTrue(lines.soFar().get(0).matches("Tollgate is disabled.*KafkaApis is missing.*"));
        }
    }
}
