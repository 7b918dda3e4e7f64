package io.tollgate.kafka.broker;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.ids.IdForm;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.loading.ByteArrayClassLoader;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Packs the transactional IDs of a Kafka whose {@code TransactionMetadata} has further fields. */
class KafkaIdFormTest {
    private static final String NOVELTY = "novelty";

    static Stream<Arguments> primitives() {
        return Stream.of(
                Arguments.of(boolean.class, true),
                Arguments.of(byte.class, Byte.MIN_VALUE),
                Arguments.of(char.class, Character.MAX_VALUE),
                Arguments.of(short.class, Short.MIN_VALUE),
                Arguments.of(int.class, Integer.MIN_VALUE),
                Arguments.of(long.class, Long.MIN_VALUE),
                Arguments.of(float.class, -0.1f),
                Arguments.of(double.class, -0.1));
    }

    @ParameterizedTest
    @MethodSource("primitives")
    void an_unknown_field_of_a_primitive_type_survives_packing(Class<?> type, Object value) throws Exception {
        Class<?> changed = changed(kafka -> kafka.defineField(NOVELTY, type, Modifier.PRIVATE));
        IdSelfTest test = IdSelfTest.of(() -> new KafkaIdForm(changed));
        assertNull(test.difference());
        KafkaIdForm form = (KafkaIdForm) test.form();
        Field novelty = Reflection.field(changed, NOVELTY);
        Object metadata = form.unpack("orders", new long[form.values.size()]);
        novelty.set(metadata, value);

        assertEquals(value, novelty.get(form.unpack("orders", form.pack(metadata))));
    }

    @ParameterizedTest
    @ValueSource(classes = {AllowsOnlyNone.class, AllowsOnlyZero.class})
    void kafka_may_reject_a_made_up_value_in_that_field(Class<?> rule) throws Exception {
        Class<?> changed = changed(kafka -> kafka.defineField(NOVELTY, short.class, Modifier.PRIVATE)
                .visit(Advice.to(rule).on(named("prepareDead"))));
        assertNull(IdSelfTest.of(() -> new KafkaIdForm(changed)).difference());
    }

    @Test
    void an_unknown_field_that_holds_an_object_keeps_the_ids_unpacked() {
        Class<?> changed = changed(kafka -> kafka.defineField(NOVELTY, String.class, Modifier.PRIVATE));
        String difference = IdSelfTest.of(() -> new KafkaIdForm(changed)).difference();
        assertTrue(difference.endsWith("has the unknown field novelty"), difference);
    }

    @Test
    void as_many_fields_pass_as_a_row_can_hold() throws Exception {
        int spare = IdForm.MAX_VALUES - new KafkaIdForm(TransactionMetadata.class).values.size();
        assertNull(IdSelfTest.of(() -> new KafkaIdForm(withBytes(spare))).difference());
        String difference =
                IdSelfTest.of(() -> new KafkaIdForm(withBytes(spare + 1))).difference();
        assertTrue(difference.endsWith("has too many fields"), difference);
    }

    private static Class<?> withBytes(int fields) {
        return changed(kafka -> {
            DynamicType.Builder<?> more = kafka;
            for (int i = 0; i < fields; i++) {
                more = more.defineField(NOVELTY + i, byte.class, Modifier.PRIVATE);
            }
            return more;
        });
    }

    /** Loads a changed copy of Kafka's class, with copies of its inner classes. */
    private static Class<?> changed(UnaryOperator<DynamicType.Builder<?>> change) {
        Class<?> stock = TransactionMetadata.class;
        Map<String, byte[]> files = new HashMap<>();
        for (Class<?> member : stock.getNestMembers()) {
            files.put(member.getName(), ClassFileLocator.ForClassLoader.read(member));
        }
        files.put(
                stock.getName(),
                change.apply(new ByteBuddy().redefine(stock)).make().getBytes());
        try {
            return new ByteArrayClassLoader.ChildFirst(stock.getClassLoader(), files).loadClass(stock.getName());
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    /** The rule for the next epoch of KIP-939. */
    static final class AllowsOnlyNone {
        @Advice.OnMethodEnter
        static void enter(@Advice.FieldValue(NOVELTY) short novelty) {
            if (novelty != -1) {
                throw new IllegalArgumentException();
            }
        }
    }

    static final class AllowsOnlyZero {
        @Advice.OnMethodEnter
        static void enter(@Advice.FieldValue(NOVELTY) short novelty) {
            if (novelty != 0) {
                throw new IllegalArgumentException();
            }
        }
    }
}
