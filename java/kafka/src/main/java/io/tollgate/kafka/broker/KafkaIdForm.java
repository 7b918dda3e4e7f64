package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.ids.IdForm;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/**
 * The {@link IdForm} of Kafka's {@code TransactionMetadata} in any supported version. It works by
 * reflection, because the class moves, and changes from Scala to Java.
 *
 * <p>It copies the object's fields, because Kafka's record in the log lacks some of them. That
 * includes each <i>unknown</i> field of a primitive type, which a later Kafka may add.
 */
public final class KafkaIdForm implements IdForm {
    /** The names that the class has in the supported Kafka versions, the newest first. */
    private static final List<String> CLASSES = List.of(
            "org.apache.kafka.coordinator.transaction.TransactionMetadata",
            "kafka.coordinator.transaction.TransactionMetadata");

    /** The known fields that become values, of which each version has some. The first is the time. */
    private static final List<String> VALUES = List.of(
            "txnLastUpdateTimestamp",
            "txnStartTimestamp",
            "producerId",
            "state",
            "producerEpoch",
            "lastProducerEpoch",
            "txnTimeoutMs",
            "clientTransactionVersion",
            "lastProducerId",
            "previousProducerId",
            "prevProducerId",
            "nextProducerId",
            "hasFailedEpochFence");

    /** The fields that the constructor sets as a finished ID has them. Three are Scala's logger. */
    private static final Set<String> REBUILT =
            Set.of("transactionalId", "topicPartitions", "pendingState", "lock", "logger", "logIdent", "bitmap$0");

    // The numbers of Kafka's transaction states, as its log stores them.
    private static final List<Integer> FINISHED_STATES = List.of(0, 4, 5);
    private static final int DEAD_STATE = 6;

    /**
     * A field that becomes a value.
     *
     * @param choices the objects whose index is the value, or null for a field that is a number
     */
    record Value(Field field, List<?> choices) {
        boolean isKnown() {
            return VALUES.contains(ScalaNames.inSource(field.getName()));
        }

        long get(Object metadata) throws IllegalAccessException {
            if (choices != null) {
                return choices.indexOf(field.get(metadata));
            }
            if (field.getType() == double.class) {
                return Double.doubleToRawLongBits(field.getDouble(metadata));
            }
            if (field.getType() == float.class) {
                return Float.floatToRawIntBits(field.getFloat(metadata));
            }
            return field.getLong(metadata);
        }

        void set(Object metadata, long value) throws IllegalAccessException {
            Class<?> type = field.getType();
            if (choices != null) {
                field.set(metadata, choices.get((int) value));
            } else if (type == long.class) {
                field.setLong(metadata, value);
            } else if (type == int.class) {
                field.setInt(metadata, (int) value);
            } else if (type == short.class) {
                field.setShort(metadata, (short) value);
            } else if (type == byte.class) {
                field.setByte(metadata, (byte) value);
            } else if (type == char.class) {
                field.setChar(metadata, (char) value);
            } else if (type == float.class) {
                field.setFloat(metadata, Float.intBitsToFloat((int) value));
            } else {
                field.setDouble(metadata, Double.longBitsToDouble(value));
            }
        }
    }

    final List<Value> values = new ArrayList<>();

    private final Constructor<?> constructor;
    /** The constructor's arguments, without the name and the set of partitions. */
    private final Object[] arguments;

    private final int partitionsArgument;
    private final Field name;
    private final Field lock;
    private final Field state;
    private final Field epoch;
    private final Field partitions;
    private final Field pending;
    private final List<Object> finishedStates = new ArrayList<>();
    private final Object nonePending;
    private final Object deadPending;

    /** Returns the form of the running Kafka, which has not passed {@link IdSelfTest} yet. */
    static KafkaIdForm of(ClassLoader kafka) throws ReflectiveOperationException {
        String file = CLASSES.get(0).replace('.', '/') + ".class";
        return new KafkaIdForm(Class.forName(CLASSES.get(kafka.getResource(file) != null ? 0 : 1), true, kafka));
    }

    KafkaIdForm(Class<?> type) throws ReflectiveOperationException {
        name = Reflection.field(type, "transactionalId");
        lock = Reflection.field(type, "lock");
        state = Reflection.field(type, "state");
        epoch = Reflection.field(type, "producerEpoch");
        partitions = Reflection.field(type, "topicPartitions");
        pending = Reflection.field(type, "pendingState");
        for (int number : FINISHED_STATES) {
            finishedStates.add(stateOf(number));
        }
        boolean isJava = pending.getType() == Optional.class;
        nonePending = isJava ? Optional.empty() : scala.Option.empty();
        deadPending = isJava ? Optional.of(stateOf(DEAD_STATE)) : scala.Option.apply(stateOf(DEAD_STATE));
        for (Field field : valueFields(type)) {
            field.setAccessible(true);
            values.add(valueOf(field));
        }
        constructor = type.getConstructors()[0];
        List<Class<?>> types = List.of(constructor.getParameterTypes());
        arguments = types.stream().map(this::placeholderOf).toArray();
        partitionsArgument = types.indexOf(scala.collection.mutable.Set.class);
    }

    /**
     * Returns the fields that become values: the known ones in their order, and then the others.
     *
     * @throws NoSuchFieldException if an unknown field holds an object, which packing would lose
     */
    private static List<Field> valueFields(Class<?> type) throws NoSuchFieldException {
        Map<Integer, Field> known = new TreeMap<>();
        List<Field> unknown = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                String name = ScalaNames.inSource(field.getName());
                if (Modifier.isStatic(field.getModifiers()) || REBUILT.contains(name)) {
                    continue;
                }
                if (VALUES.contains(name) && !known.containsKey(VALUES.indexOf(name))) {
                    known.put(VALUES.indexOf(name), field);
                } else if (field.getType().isPrimitive()) {
                    unknown.add(field);
                } else {
                    throw new NoSuchFieldException(type.getName() + " has the unknown field " + name);
                }
            }
        }
        return Stream.concat(known.values().stream(), unknown.stream()).toList();
    }

    private Object stateOf(int number) throws ReflectiveOperationException {
        Class<?> type = state.getType();
        if (type.isEnum()) {
            return type.getMethod("fromId", byte.class).invoke(null, (byte) number);
        }
        Class<?> companion = Class.forName(type.getName() + "$", true, type.getClassLoader());
        return Reflection.call(companion.getField("MODULE$").get(null), "fromId", (byte) number);
    }

    private Value valueOf(Field field) {
        if (field.equals(state)) {
            return new Value(field, finishedStates);
        }
        if (field.getType() == boolean.class) {
            return new Value(field, List.of(false, true));
        }
        return new Value(
                field, field.getType().isEnum() ? List.of(field.getType().getEnumConstants()) : null);
    }

    /** Returns an argument for the constructor. The ID's own value replaces it afterwards. */
    private Object placeholderOf(Class<?> type) {
        if (type.isPrimitive()) {
            // A new array has its type's zero.
            return Array.get(Array.newInstance(type, 1), 0);
        }
        if (type == state.getType()) {
            return finishedStates.get(0);
        }
        // The constructor in Java copies its set.
        return type.isEnum() ? type.getEnumConstants()[0] : Set.of();
    }

    @Override
    public String nameOf(Object metadata) {
        return (String) get(name, metadata);
    }

    @Override
    public int bytesOf(String transactionalId) {
        return ObjectSizes.ofText(transactionalId);
    }

    @Override
    public ReentrantLock lockOf(Object metadata) {
        return (ReentrantLock) get(lock, metadata);
    }

    /** A new ID has a negative epoch until its first record is in the log. */
    @Override
    public boolean isFinished(Object metadata) {
        return finishedStates.contains(get(state, metadata))
                && nonePending.equals(get(pending, metadata))
                && KafkaCoordinator.sizeOf(get(partitions, metadata)) == 0
                && (Short) get(epoch, metadata) >= 0;
    }

    @Override
    public boolean isRetired(Object metadata) {
        return deadPending.equals(get(pending, metadata));
    }

    @Override
    public long[] pack(Object metadata) {
        try {
            long[] numbers = new long[values.size()];
            for (int i = 0; i < numbers.length; i++) {
                numbers[i] = values.get(i).get(metadata);
                if (numbers[i] < 0 && values.get(i).choices != null) {
                    throw new IllegalStateException(values.get(i).field + " has an unknown value");
                }
            }
            return numbers;
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Object unpack(String transactionalId, long[] numbers) {
        Object[] own = arguments.clone();
        own[0] = transactionalId;
        if (partitionsArgument >= 0) {
            own[partitionsArgument] = new scala.collection.mutable.HashSet<Object>();
        }
        try {
            Object metadata = constructor.newInstance(own);
            for (int i = 0; i < numbers.length; i++) {
                values.get(i).set(metadata, numbers[i]);
            }
            return metadata;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void retire(Object metadata) {
        try {
            pending.set(metadata, deadPending);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Object get(Field field, Object metadata) {
        try {
            return field.get(metadata);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
