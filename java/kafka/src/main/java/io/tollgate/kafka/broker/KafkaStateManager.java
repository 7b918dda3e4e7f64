package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.ids.IdMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import org.apache.kafka.common.utils.Time;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The {@code TransactionStateManager} of a coordinator, in any supported Kafka version. It works by
 * reflection, because the types of its fields differ between versions.
 */
public record KafkaStateManager(Object manager) {
    /** The field in which a {@code Pool} keeps its map, up to Kafka 4.0. */
    public static final String POOL_FIELD = "pool";

    /** Returns what the load is to use in place of its new map or {@code Pool}. */
    public static Object install(Object kafkas, IdMap map) throws ReflectiveOperationException {
        if (kafkas instanceof ConcurrentHashMap) {
            return map;
        }
        Reflection.field(kafkas.getClass(), POOL_FIELD).set(kafkas, map);
        return kafkas;
    }

    /** Returns the IDs of each partition that the coordinator serves, in concurrent maps. */
    List<Map<?, ?>> partitions() throws ReflectiveOperationException {
        Object anyMap = Reflection.get(manager, "transactionMetadataCache");
        Map<?, ?> cache = anyMap instanceof Map<?, ?> java
                ? java
                : CollectionConverters.asJava((scala.collection.Map<?, ?>) anyMap);
        List<Map<?, ?>> partitions = new ArrayList<>();
        Lock lock = readLock();
        lock.lock();
        try {
            for (Object partition : cache.values()) {
                Object ids = Reflection.get(partition, "metadataPerTransactionalId");
                partitions.add(ids instanceof Map<?, ?> map ? map : (Map<?, ?>) Reflection.get(ids, POOL_FIELD));
            }
        } finally {
            lock.unlock();
        }
        return partitions;
    }

    /** Returns those of the served maps that can pack. That is all of them, or none. */
    public List<IdMap> maps() throws ReflectiveOperationException {
        return partitions().stream()
                .filter(IdMap.class::isInstance)
                .map(IdMap.class::cast)
                .toList();
    }

    /** Whether a partition is loading, or waits for that. */
    public boolean isLoading() throws ReflectiveOperationException {
        Object loading = Reflection.get(manager, "loadingPartitions");
        Lock lock = readLock();
        lock.lock();
        try {
            return !(loading instanceof Collection<?> java
                    ? java.isEmpty()
                    : ((scala.collection.Set<?>) loading).isEmpty());
        } finally {
            lock.unlock();
        }
    }

    private Lock readLock() throws ReflectiveOperationException {
        return ((ReadWriteLock) Reflection.get(manager, "stateLock")).readLock();
    }

    public boolean isShuttingDown() throws ReflectiveOperationException {
        return ((AtomicBoolean) Reflection.get(manager, "shuttingDown")).get();
    }

    /** Returns the time at or before which the last update of an expired ID lies. */
    public long expiredMs() throws ReflectiveOperationException {
        Number keptMs = (Number) Reflection.call(Reflection.get(manager, "config"), "transactionalIdExpirationMs");
        return ((Time) Reflection.get(manager, "time")).milliseconds() - keptMs.longValue();
    }

    /** Runs Kafka's expiry of the unpacked IDs. */
    public void expire() {
        try {
            Reflection.call(manager, "removeExpiredTransactionalIds");
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs a task on the one thread that also loads, expires and aborts for the coordinator. */
    public void schedule(String name, Runnable task, long delayMs) throws ReflectiveOperationException {
        Reflection.call(Reflection.get(manager, "scheduler"), "scheduleOnce", name, task, delayMs);
    }
}
