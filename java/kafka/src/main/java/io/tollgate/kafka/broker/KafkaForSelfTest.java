package io.tollgate.kafka.broker;

import static io.tollgate.kafka.store.block.PackedEntry.FIELDS;
import static io.tollgate.kafka.store.block.PackedEntry.NONE;

import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.PackingSelfTest;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.BatchMetadata;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;

/** Kafka's side of the {@link PackingSelfTest}, for any supported version. */
public final class KafkaForSelfTest implements PackingSelfTest.Kafka<ProducerStateEntry> {
    /** A manager lists its directory, and writes nothing by itself. This one cannot exist. */
    private static final File NO_DIRECTORY = new File("/dev/null/tollgate-0");

    private KafkaForSelfTest() {}

    public static PackingSelfTest<?> newSelfTest() {
        return new PackingSelfTest<>(new KafkaForSelfTest());
    }

    @Override
    public ProducerMap.Codec<ProducerStateEntry> codec() {
        return KafkaEntries.CODEC;
    }

    @Override
    public int batchesKept() {
        return KafkaEntries.batchesKept();
    }

    @Override
    public ProducerStateEntry build(PackedEntry state) {
        long id = state.producerId();
        short epoch = state.epoch();
        ProducerStateEntry entry = codec().fromPacked(new PackedEntry(id, epoch, NONE, NONE, NONE, new long[0]));
        for (int at = 0; at < state.batches().length; at += FIELDS) {
            long[] batch = Arrays.copyOfRange(state.batches(), at, at + FIELDS);
            KafkaEntries.append(entry, new PackedEntry(id, epoch, NONE, batch[PackedEntry.TIME], NONE, batch));
        }
        KafkaEntries.append(
                entry,
                new PackedEntry(
                        id,
                        epoch,
                        state.coordinatorEpoch(),
                        state.lastTimeMs(),
                        state.transactionOffset(),
                        new long[0]));
        return entry;
    }

    @Override
    public boolean areSame(ProducerStateEntry one, ProducerStateEntry other) {
        try {
            return haveSameFields(one, other);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static boolean haveSameFields(Object one, Object other) throws IllegalAccessException {
        for (Field field : one.getClass().getDeclaredFields()) {
            field.setAccessible(true);
            if (!Modifier.isStatic(field.getModifiers()) && !isSameValue(field.get(one), field.get(other))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isSameValue(Object one, Object other) throws IllegalAccessException {
        if (one instanceof Collection<?> these && other instanceof Collection<?> those) {
            Object[] left = these.toArray();
            Object[] right = those.toArray();
            boolean areSame = left.length == right.length;
            for (int i = 0; areSame && i < left.length; i++) {
                areSame = isSameValue(left[i], right[i]);
            }
            return areSame;
        }
        return one instanceof BatchMetadata ? haveSameFields(one, other) : Objects.equals(one, other);
    }

    @Override
    @SuppressWarnings("unchecked")
    public Set<Long> survivors(List<ProducerStateEntry> entries, long nowMs, int expirationMs) {
        try {
            Object config = create(ProducerStateManagerConfig.class, Map.of(int.class, expirationMs));
            ProducerStateManager manager = create(
                    ProducerStateManager.class,
                    Map.of(
                            TopicPartition.class, new TopicPartition("tollgate", 0),
                            File.class, NO_DIRECTORY,
                            int.class, expirationMs,
                            ProducerStateManagerConfig.class, config,
                            Time.class, Time.SYSTEM));
            Map<Long, ProducerStateEntry> producers =
                    (Map<Long, ProducerStateEntry>) Reflection.get(manager, "producers");
            producers.putAll(byId(entries));
            manager.removeExpiredProducers(nowMs);
            return producers.keySet();
        } catch (ReflectiveOperationException e) {
            throw failure(e);
        }
    }

    /** The constructors differ between versions, so each parameter gets a value by its type. */
    private static <T> T create(Class<T> type, Map<Class<?>, Object> values) throws ReflectiveOperationException {
        for (Constructor<?> constructor : type.getConstructors()) {
            Class<?>[] parameters = constructor.getParameterTypes();
            if (Arrays.asList(parameters).containsAll(values.keySet())) {
                Object[] arguments = new Object[parameters.length];
                for (int i = 0; i < arguments.length; i++) {
                    arguments[i] = values.getOrDefault(parameters[i], zeroOf(parameters[i]));
                }
                return type.cast(constructor.newInstance(arguments));
            }
        }
        throw new NoSuchMethodException(type.getName() + " has no constructor for " + values.keySet());
    }

    private static Object zeroOf(Class<?> type) {
        return Array.get(Array.newInstance(type, 1), 0);
    }

    @Override
    public void writeSnapshot(Path file, List<ProducerStateEntry> entries) throws IOException {
        try {
            // Older versions always sync the file, and have no third parameter for that.
            Method writer = writer();
            writer.setAccessible(true);
            Object[] arguments = {file.toFile(), byId(entries), false};
            writer.invoke(null, Arrays.copyOf(arguments, writer.getParameterCount()));
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof IOException ofDisk) {
                throw ofDisk;
            }
            throw failure(e);
        }
    }

    private static Method writer() throws NoSuchMethodException {
        try {
            return ProducerStateManager.class.getDeclaredMethod("writeSnapshot", File.class, Map.class, boolean.class);
        } catch (NoSuchMethodException older) {
            return ProducerStateManager.class.getDeclaredMethod("writeSnapshot", File.class, Map.class);
        }
    }

    @Override
    public List<ProducerStateEntry> readSnapshot(Path file) throws IOException {
        return ProducerStateManager.readSnapshot(file.toFile());
    }

    private static Map<Long, ProducerStateEntry> byId(List<ProducerStateEntry> entries) {
        Map<Long, ProducerStateEntry> byId = new HashMap<>();
        for (ProducerStateEntry entry : entries) {
            byId.put(entry.producerId(), entry);
        }
        return byId;
    }

    private static IllegalStateException failure(ReflectiveOperationException e) {
        if (e.getCause() instanceof OutOfMemoryError noRoom) {
            throw noRoom;
        }
        return new IllegalStateException(e instanceof InvocationTargetException ? e.getCause() : e);
    }
}
