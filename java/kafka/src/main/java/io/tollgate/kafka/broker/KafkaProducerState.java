package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.map.ProducerMap;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.LongPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.storage.internals.log.ProducerStateManager;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;

/** A ProducerStateManager of any supported version, whose private map the agent has replaced. */
public final class KafkaProducerState implements ProducerState {
    private final ProducerStateManager manager;
    private final TopicPartition partition;
    private final String disk;
    private final ProducerStateManagerConfig config;
    private final ProducerMap<?> producers;
    private final Map<?, ?> openTransactions;
    private final Map<Long, ?> verifications;
    /** Kafka's copy of the map's size, which the metric ProducerIdCount reads. */
    private final Field count;

    private final Field directory;

    /**
     * Makes a map for a new manager, which has yet to take it. {@code ProducerStateHook} has
     * checked that the fields are there.
     */
    public static ProducerState create(Object manager, ProducerMap.Owner owner) {
        try {
            return new KafkaProducerState(manager, KafkaEntries.newMap(owner));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    private KafkaProducerState(Object manager, ProducerMap<?> producers) throws ReflectiveOperationException {
        this.manager = (ProducerStateManager) manager;
        this.partition = (TopicPartition) field("topicPartition").get(manager);
        this.directory = field("logDir");
        this.disk = ((File) directory.get(manager)).getParent();
        this.config =
                (ProducerStateManagerConfig) field("producerStateManagerConfig").get(manager);
        this.producers = producers;
        this.openTransactions = (Map<?, ?>) field("ongoingTxns").get(manager);
        this.verifications = verificationsOf(manager);
        this.count = field("producerIdCount");
    }

    @SuppressWarnings("unchecked")
    private static Map<Long, ?> verificationsOf(Object manager) throws IllegalAccessException {
        try {
            return (Map<Long, ?>) field("verificationStates").get(manager);
        } catch (NoSuchFieldException before36) {
            return Map.of();
        }
    }

    private static Field field(String name) throws NoSuchFieldException {
        Field field = ProducerStateManager.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    @Override
    public String topic() {
        return partition.topic();
    }

    @Override
    public boolean isInternal() {
        return Topic.isInternal(partition.topic());
    }

    @Override
    public int partition() {
        return partition.partition();
    }

    @Override
    public String disk() {
        return disk;
    }

    @Override
    public Path directory() {
        try {
            return ((File) directory.get(manager)).toPath();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public ProducerMap<?> producers() {
        return producers;
    }

    /** Without the lock the size may be a moment old, which is good enough for a sum. */
    @Override
    public int openTransactions() {
        return openTransactions.size();
    }

    /** As {@link #openTransactions}. */
    @Override
    public int verifications() {
        return verifications.size();
    }

    @Override
    public long expirationMs() {
        return config.producerIdExpirationMs();
    }

    @Override
    public long endOffset() {
        return manager.mapEndOffset();
    }

    @Override
    public void publishCount() {
        try {
            count.setInt(manager, producers.size());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public RuntimeException storageError(IOException cause) {
        return new KafkaStorageException("Tollgate cannot use its store for " + partition, cause);
    }

    @Override
    public void removeVerifications(long beforeMs, LongPredicate stays) {
        if (!verifications.isEmpty()) {
            KafkaVerifications.remove(verifications, beforeMs, stays);
        }
    }
}
