package io.tollgate.kafka.hooks;

import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.function.LongSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.storage.internals.log.AppendOrigin;
import org.apache.kafka.storage.internals.log.LogAppendInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A real UnifiedLog of whichever Kafka is on the class path, with the caller's clock and without
 * background tasks. Its methods differ by version, so the parameters that do not matter are filled
 * in by their types.
 */
final class AnyLog {
    static final int EXPIRATION_MS = 86_400_000;

    private static final int TRANSACTION_TIMEOUT_MS = 900_000;
    private static final Map<String, Object> CONFIG = Map.of(
            "segment.index.bytes", 1 << 16,
            "segment.ms", Long.MAX_VALUE,
            "message.timestamp.after.max.ms", Long.MAX_VALUE);
    private static final Map<String, Method> METHODS = new ConcurrentHashMap<>();

    private final Object log;
    private final Object lock;
    private final ProducerStateManager manager;

    /** @param recoveryPoint after a crash, Kafka recovers the segments from this offset on */
    AnyLog(Path folder, LongSupplier nowMs, boolean wasClean, long recoveryPoint) throws Exception {
        Class<?> type = logClass();
        boolean isScala = type.getName().startsWith("kafka.");
        Method create = longest(type, isScala ? "apply" : "create");
        Object time = proxy(Time.class, (self, method, arguments) -> nowMs.getAsLong());
        List<Object> given = new ArrayList<>(List.of(folder.toFile(), new LogConfig(CONFIG), 0L, recoveryPoint, time));
        given.addAll(List.of(TRANSACTION_TIMEOUT_MS, EXPIRATION_MS, new LogDirFailureChannel(1), wasClean));
        log = create.invoke(null, arguments(create, given.toArray()));
        manager = (ProducerStateManager) call("producerStateManager");
        Field field = type.getDeclaredField("lock");
        field.setAccessible(true);
        lock = field.get(log);
    }

    private static Class<?> logClass() throws ClassNotFoundException {
        try {
            return Class.forName("kafka.log.UnifiedLog");
        } catch (ClassNotFoundException since41) {
            return Class.forName("org.apache.kafka.storage.internals.log.UnifiedLog");
        }
    }

    /** @return the offsets that the client gets, or its error */
    String appendAsLeader(RawBatch batch, short transactionVersion) throws Exception {
        AppendOrigin origin = batch.isMarker() ? AppendOrigin.COORDINATOR : AppendOrigin.CLIENT;
        return append("appendAsLeader", records(List.of(batch), 0), 0, origin, transactionVersion);
    }

    String appendAsFollower(List<RawBatch> batches) throws Exception {
        return append("appendAsFollower", records(batches, endOffset()), 0);
    }

    private String append(String method, Object... given) throws Exception {
        long end = endOffset();
        try {
            LogAppendInfo info = (LogAppendInfo) call(method, given);
            return (endOffset() > end ? "stored" : "duplicate") + " up to " + info.lastOffset() + " at "
                    + info.logAppendTime();
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof KafkaException refusal) {
                return "refused with " + refusal;
            }
            throw e;
        }
    }

    private Object records(List<RawBatch> batches, long baseOffset) throws Exception {
        ByteBuffer bytes = ByteBuffer.allocate(batches.size() * RawBatch.MOST_BYTES);
        long offset = baseOffset;
        for (RawBatch batch : batches) {
            batch.writeTo(bytes, offset);
            offset += batch.records();
        }
        Class<?> type = longest(log.getClass(), "appendAsLeader").getParameterTypes()[0];
        return type.getMethod("readableRecords", ByteBuffer.class).invoke(null, bytes.flip());
    }

    long endOffset() throws Exception {
        return (Long) call("logEndOffset");
    }

    /** As the metric ProducerIdCount. */
    int producerIdCount() {
        return manager.producerIdCount();
    }

    /** All that Kafka keeps for the producer. */
    String entry(long producerId) {
        synchronized (lock) {
            return manager.lastEntry(producerId)
                    .map(entry -> entry + " " + entry.lastTimestamp() + " " + entry.batchMetadata())
                    .orElse("none");
        }
    }

    /** What the log cleaner asks for. */
    Map<?, ?> lastRecords() throws Exception {
        Object map = call("lastRecordsOfActiveProducers");
        return map instanceof scala.collection.Map<?, ?> scala ? CollectionConverters.asJava(scala) : (Map<?, ?>) map;
    }

    /** As DescribeProducers shows them. */
    List<String> openTransactions() throws Exception {
        Object all = call("activeProducers");
        List<?> list = all instanceof scala.collection.Seq<?> seq ? CollectionConverters.asJava(seq) : (List<?>) all;
        return list.stream()
                .filter(producer -> ((ProducerState) producer).currentTxnStartOffset() >= 0)
                .map(Object::toString)
                .sorted()
                .toList();
    }

    /** As a broker that stops. Since Kafka 4.4 it takes a call of its own to trim the indexes. */
    void close() throws Exception {
        if (longest(log.getClass(), "prepareActiveSegmentForClose") != null) {
            call("prepareActiveSegmentForClose");
        }
        call("close");
    }

    /** Leaves the files as a crash would. */
    void abandon() throws Exception {
        call(longest(log.getClass(), "closeHandlers") != null ? "closeHandlers" : "closeQuietly");
    }

    /** Calls the overload with most parameters. */
    Object call(String name, Object... given) throws Exception {
        Method method = longest(log.getClass(), name);
        return method.invoke(log, arguments(method, given));
    }

    private static Method longest(Class<?> type, String name) {
        return METHODS.computeIfAbsent(
                name,
                key -> Arrays.stream(type.getMethods())
                        .filter(method -> method.getName().equals(name))
                        .max(Comparator.comparingInt(Method::getParameterCount))
                        .orElse(null));
    }

    /** Each parameter takes the first of the given values that fits and is still free. */
    private static Object[] arguments(Executable method, Object... given) throws Exception {
        List<Object> free = new ArrayList<>(List.of(given));
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : method.getParameterTypes()) {
            Class<?> boxed = MethodType.methodType(type).wrap().returnType();
            int index = 0;
            // Kafka 3.6 takes any Object as its verification guard.
            while (index < free.size() && (type == Object.class || !boxed.isInstance(free.get(index)))) {
                index++;
            }
            arguments.add(index < free.size() ? free.remove(index) : standIn(type));
        }
        return arguments.toArray();
    }

    private static Object standIn(Class<?> type) throws Exception {
        return switch (type.getSimpleName()) {
            case "boolean" -> false;
            case "Object" -> null;
            case "Option" -> Option.empty();
            case "Optional" -> Optional.empty();
            case "ConcurrentMap" -> new ConcurrentHashMap<>();
            case "Scheduler" -> proxy(type, (self, method, arguments) -> proxy(ScheduledFuture.class, AnyLog::yes));
            case "BrokerTopicStats" -> construct(type);
            case "ProducerStateManagerConfig" -> construct(type, EXPIRATION_MS);
            case "LogOffsetsListener" -> type.getField("NO_OP_OFFSETS_LISTENER").get(null);
            case "VerificationGuard" -> type.getField("SENTINEL").get(null);
            case "RequestLocal" -> type.getMethod("withThreadConfinedCaching").invoke(null);
            case "MetadataVersion" -> type.getField("IBP_3_5_IV2").get(null);
            default -> throw new IllegalArgumentException("no stand-in for " + type);
        };
    }

    private static Object construct(Class<?> type, Object... given) throws Exception {
        Constructor<?> constructor = type.getConstructors()[0];
        return constructor.newInstance(arguments(constructor, given));
    }

    private static Object yes(Object self, Method method, Object[] arguments) {
        return true;
    }

    private static Object proxy(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(AnyLog.class.getClassLoader(), new Class<?>[] {type}, handler);
    }
}
