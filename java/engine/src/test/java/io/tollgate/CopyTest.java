package io.tollgate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.esotericsoftware.kryo.Kryo;
import com.esotericsoftware.kryo.io.Input;
import com.esotericsoftware.kryo.io.Output;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.objenesis.strategy.StdInstantiatorStrategy;

/** Copies each class that owns native memory, as serializers and cloning libraries do. */
class CopyTest {
    private static final Duration WINDOW = Duration.ofHours(1);
    private static final List<Supplier<NativeObject>> ORIGINALS = List.of(
            () -> LayeredBloomFilter.create(1000, WINDOW, 0.001),
            () -> KeyLimiter.builder().keyLimit(10).maxTenants(10).build(),
            () -> Tollgate.create(TollgateConfig.builder().maxPrincipals(10).build()),
            () -> WindowedRate.create(WindowedRate.Policy.values()[0], 2, 1000),
            () -> TokenBucket.full(1, 1, 0),
            () -> Gcra.full(1, 1, 0),
            () -> DispatchEstimator.create(true));

    @TempDir
    Path directory;

    /** Has Flink's settings: it takes any class, and calls no constructor. */
    private static Kryo kryo() {
        Kryo kryo = new Kryo();
        kryo.setRegistrationRequired(false);
        kryo.setReferences(true);
        kryo.setInstantiatorStrategy(new StdInstantiatorStrategy());
        return kryo;
    }

    @SuppressWarnings("unchecked")
    private static <T> T stored(T object) {
        Output output = new Output(64, -1);
        kryo().writeClassAndObject(output, object);
        return (T) kryo().readClassAndObject(new Input(output.toBytes()));
    }

    @Test
    void each_call_of_a_copy_says_what_to_do_and_leaves_the_original_alone() throws Exception {
        List<UnaryOperator<NativeObject>> copiers = List.of(
                CopyTest::stored,
                kryo()::copy,
                kryo()::copyShallow,
                original -> kryo().newInstance(original.getClass()));
        for (UnaryOperator<NativeObject> copier : copiers) {
            for (Supplier<NativeObject> create : ORIGINALS) {
                try (NativeObject original = create.get()) {
                    NativeObject copy = copier.apply(original);
                    for (Method method : callsOf(copy)) {
                        assertRefused(copy, method);
                    }
                    copy.close();
                    assertTrue(original.openHandle() != NativeHandles.NONE);
                }
            }
        }
    }

    @Test
    void closing_a_copy_does_not_close_the_original() {
        try (var original = LayeredBloomFilter.create(1000, WINDOW, 0.001)) {
            kryo().copy(original).close();
            assertTrue(original.insert("order-17"));
        }
    }

    @Test
    void a_copy_of_a_principal_stands_for_its_name() throws Exception {
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            Principal alice = gate.intern("alice", 0);
            Principal bob = gate.intern("bob", 0);
            gate.track(alice, 1, 0);
            gate.track(bob, 2, 0);
            // In a copy from another process, the handle may be that of any principal here.
            Principal foreign = stored(alice);
            Field handle = Principal.class.getDeclaredField("handle");
            handle.setAccessible(true);
            handle.setLong(foreign, bob.handle());
            for (Principal copy : List.of(foreign, stored(alice), kryo().copy(alice), kryo().copyShallow(alice))) {
                assertEquals(alice, copy);
                assertFalse(gate.contains(copy, 2, 0));
                assertEquals(Decision.KNOWN, gate.track(copy, 1, 0));
            }
        }
    }

    @Test
    void a_principal_without_a_name_throws() {
        Principal empty = kryo().newInstance(Principal.class);
        try (Tollgate gate = Tollgate.create(TollgateConfig.builder().build())) {
            assertThrows(RuntimeException.class, () -> gate.track(empty, 1, 0));
            assertThrows(RuntimeException.class, () -> gate.trackMany(empty, new long[600], 0, new long[600]));
            assertThrows(RuntimeException.class, () -> gate.stats(empty, 0));
            assertThrows(RuntimeException.class, () -> gate.sources(empty, 0));
            assertEquals(0, gate.principals().length);
        }
    }

    /** A copy from another process has a slot that is free here, taken, or beyond the table. */
    @Test
    void no_value_of_a_field_leads_to_native_memory() throws Exception {
        try (var original = LayeredBloomFilter.create(1000, WINDOW, 0.001)) {
            LayeredBloomFilter copy = kryo().copy(original);
            Field slot = NativeObject.class.getDeclaredField("slot");
            slot.setAccessible(true);
            int[] values = IntStream.concat(IntStream.range(-1, 10_000), IntStream.of(Integer.MAX_VALUE))
                    .toArray();
            for (int value : values) {
                slot.setInt(copy, value);
                assertThrows(IllegalStateException.class, () -> copy.contains(7));
            }
        }
    }

    /**
     * A field of any other type could hold an address. A library can copy such a field if the JVM
     * has opened that type's package.
     */
    @Test
    void no_field_can_hold_an_address() {
        for (Supplier<NativeObject> create : ORIGINALS) {
            try (NativeObject object = create.get()) {
                Stream.of(object.getClass(), NativeObject.class)
                        .flatMap(type -> Arrays.stream(type.getDeclaredFields()))
                        .filter(field -> !Modifier.isStatic(field.getModifiers()))
                        .forEach(field -> assertTrue(
                                List.of(int.class, boolean.class, InstantSource.class)
                                        .contains(field.getType()),
                                field::toString));
            }
        }
    }

    /** The advice of the exception, and of docs/library-limits.md. */
    @Test
    void a_serializer_can_keep_the_snapshot() throws Exception {
        LayeredBloomFilter.Builder builder = LayeredBloomFilter.builder(1000, WINDOW, 0.001);
        byte[] state;
        try (var seen = builder.build()) {
            seen.insert("order-17");
            state = stored(seen.snapshot());
        }
        try (var seen = builder.restore(state)) {
            assertTrue(seen.contains("order-17"));
            assertFalse(seen.contains("order-18"));
        }
    }

    @Test
    void an_unreachable_object_gives_its_slot_back_and_the_others_keep_theirs() throws Exception {
        int before = NativeHandles.size();
        List<DispatchEstimator> kept = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            DispatchEstimator estimator = DispatchEstimator.startingAt(true, 1 + i);
            if (i % 100 == 0) {
                kept.add(estimator);
            }
        }
        for (int tries = 0; NativeHandles.size() > before + 1000; tries++) {
            assertTrue(tries < 600, "the slots stay taken");
            System.gc();
            Thread.sleep(100);
            DispatchEstimator.create(true);
        }
        IntStream.range(0, 10_000).forEach(i -> DispatchEstimator.create(true));
        for (int i = 0; i < kept.size(); i++) {
            assertEquals(1 + 100 * i, kept.get(i).average());
        }
    }

    private static List<Method> callsOf(NativeObject object) {
        List<Method> calls = Arrays.stream(object.getClass().getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers()))
                .filter(method -> !method.getName().equals("close"))
                .toList();
        assertFalse(calls.isEmpty());
        return calls;
    }

    private void assertRefused(NativeObject copy, Method method) {
        Object[] arguments =
                Arrays.stream(method.getParameterTypes()).map(this::valueOf).toArray();
        Throwable thrown = assertThrows(
                        InvocationTargetException.class, () -> method.invoke(copy, arguments), method::toString)
                .getCause();
        assertInstanceOf(IllegalStateException.class, thrown, method::toString);
        assertTrue(thrown.getMessage().contains("store the bytes of its snapshot"), thrown::getMessage);
    }

    /** Returns a valid argument of this type. */
    private Object valueOf(Class<?> type) {
        if (type.isPrimitive()) {
            return Array.get(Array.newInstance(type, 1), 0);
        }
        BiConsumer<Object, Object> visitor = (tenant, usage) -> {};
        return Map.of(
                        String.class,
                        "name",
                        String[].class,
                        new String[] {"name"},
                        byte[].class,
                        new byte[1],
                        byte[][].class,
                        new byte[1][1],
                        long[].class,
                        new long[1],
                        List.class,
                        List.of("name"),
                        Path.class,
                        directory.resolve("saved"),
                        Principal.class,
                        new Principal("name", 0),
                        BiConsumer.class,
                        visitor)
                .get(type);
    }
}
