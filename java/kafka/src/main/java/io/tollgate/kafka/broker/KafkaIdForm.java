package io.tollgate.kafka.broker;

import io.tollgate.kafka.ids.IdForm;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The {@link IdForm} of Kafka's {@code TransactionMetadata} in any supported version. It works by
 * reflection, because the class moves, and changes from Scala to Java.
 *
 * <p>It copies the object's fields, because Kafka's record in the log lacks some of them.
 */
public final class KafkaIdForm implements IdForm {
    /** The names that the class has in the supported Kafka versions, the newest first. */
    private static final List<String> CLASSES = List.of(
            "org.apache.kafka.coordinator.transaction.TransactionMetadata",
            "kafka.coordinator.transaction.TransactionMetadata");

    /** The fields that become values, of which each version has some. The first is the time. */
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
     * @param choices the objects whose index is the value, or null for a field of a primitive type
     */
    record Value(Field field, List<?> choices) {
        long get(Object metadata) throws IllegalAccessException {
            return choices == null ? field.getLong(metadata) : choices.indexOf(field.get(metadata));
        }

        void set(Object metadata, long value) throws IllegalAccessException {
            if (choices != null) {
                field.set(metadata, choices.get((int) value));
            } else if (field.getType() == long.class) {
                field.setLong(metadata, value);
            } else if (field.getType() == int.class) {
                field.setInt(metadata, (int) value);
            } else {
                field.setShort(metadata, (short) value);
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
        requireKnownFields(type);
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
        for (String field : VALUES) {
            if (Arrays.stream(type.getDeclaredFields())
                    .anyMatch(one -> one.getName().equals(field))) {
                values.add(valueOf(Reflection.field(type, field)));
            }
        }
        constructor = type.getConstructors()[0];
        List<Class<?>> types = List.of(constructor.getParameterTypes());
        arguments = types.stream().map(this::placeholderOf).toArray();
        partitionsArgument = types.indexOf(scala.collection.mutable.Set.class);
    }

    private static void requireKnownFields(Class<?> type) throws NoSuchFieldException {
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                boolean isKnown = VALUES.contains(field.getName()) || REBUILT.contains(field.getName());
                if (!isKnown && !Modifier.isStatic(field.getModifiers())) {
                    throw new NoSuchFieldException(type.getName() + " has the unknown field " + field.getName());
                }
            }
        }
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
            // Reflection widens it to the parameter's type.
            return (short) 0;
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
