package io.tollgate.kafka.hooks;

import io.tollgate.kafka.admit.seen.OldProducers;
import io.tollgate.kafka.broker.HighWatermarks;
import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.broker.KafkaProducerState;
import io.tollgate.kafka.broker.KafkaSettings;
import io.tollgate.kafka.broker.KafkaTopics;
import io.tollgate.kafka.broker.LastRecords;
import io.tollgate.kafka.broker.LogDirectories;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.store.map.LastBatches;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Called by Kafka's logs and their producer state. Public only because Kafka's packages call it. No
 * method runs for a producer whose entry is unpacked, except at the start or the end of a
 * transaction. If a manager has kept Kafka's own map, no {@link TrackedLog} counts its entries, so
 * these methods do not call the {@link HeapBudget} for it.
 */
public final class HeapCallbacks {
    /** The header of a record batch. */
    private static final int SMALLEST_BATCH_BYTES = 61;

    private HeapCallbacks() {}

    static HeapBudget budget() {
        return InstalledAgent.runtime().budget;
    }

    /** {@link FaultHandler} calls it for the advice of every hook. */
    public static void failed(Throwable cause) {
        budget().addFault(cause);
    }

    public static void logsWillLoad(Object config) {
        ClassLoader kafka = config.getClass().getClassLoader();
        InstalledAgent.runtime().guards.logsWillLoad(kafka, KafkaSettings.properties(config));
    }

    /** @return the map in which a new manager is to keep its entries */
    public static Map<?, ?> created(Object manager, File directory) {
        if (SelfTestRun.isCurrentThread()) {
            // The self-test asks what Kafka does without the agent.
            return new HashMap<>();
        }
        try {
            budget().events().willLoad(directory.toPath());
        } catch (Throwable e) {
            // The log must get its map all the same, or it could not load packed entries.
            failed(e);
        }
        TrackedLog log = budget().events().created(owner -> KafkaProducerState.create(manager, owner));
        return log.state().producers();
    }

    /** @return null if the log cleaner is to allocate its buffer */
    public static ByteBuffer cleanerBuffer(int bytes) {
        return budget().cleanerBuffer().take(bytes);
    }

    public static void opened(Object kafkasLog, Object manager, Object lock) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            log.ended().follow(() -> HighWatermarks.of(kafkasLog));
            budget().events().opened(log, lock, cause -> LogDirectories.fail(kafkasLog, cause));
        }
    }

    public static void closed(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().closed(log);
        }
    }

    /**
     * Closes the files of a log's store. Kafka has taken the log's last snapshot, or takes none.
     */
    public static void hasClosed(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            log.withLock(log.state().producers().store()::close);
        }
    }

    public static void added(Object manager, Object partition, long producerId) {
        TrackedLog log = budget().isPackingCompatible() ? Managers.logOf(manager) : null;
        OldProducers oldProducers = InstalledAgent.runtime().oldProducers;
        if (log != null) {
            budget().events().added(log, producerId);
        } else if (oldProducers.isOn()) {
            String topic = KafkaTopics.topicOf(partition);
            oldProducers.addedWithoutBudget(manager, topic, KafkaTopics.isInternal(topic), producerId);
        }
    }

    public static void began(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().began(log);
        }
    }

    /** Merges a log's oldest ended transactions, if the heap needs that and the mode allows it. */
    public static void hasTooManyEnded(Object manager, NavigableMap<Long, ?> ended) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().merger().hasTooMany(log, ended);
        }
    }

    public static void verifies(Object manager, long producerId, boolean isNew) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().verifies(log, producerId, isNew);
        }
    }

    public static void expired(Object manager, Object entry) {
        TrackedLog log = budget().isPackingCompatible() ? Managers.logOf(manager) : null;
        if (log != null) {
            budget().events().expired(log, KafkaEntries.producerIdOf(entry));
        }
    }

    public static void truncated(Object manager, long endOffset) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().truncated(log, endOffset);
        }
    }

    public static void willExpire(Object manager, long nowMs) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().willExpire(log, nowMs);
        }
    }

    public static void hasExpired(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().events().hasExpired(log);
        }
    }

    /**
     * Answers for each log that could have packed entries, because one that has none now may get
     * some before Kafka's code takes the lock.
     *
     * @return null if Kafka is to copy the entries
     */
    public static Object lastRecords(Object kafkasLog, Object manager, Object lock) {
        TrackedLog log = Managers.logOf(manager);
        if (log == null || !budget().snapshots().mayBePacked(log)) {
            return null;
        }
        LastBatches entries;
        synchronized (lock) {
            entries = log.state().producers().lastBatches(lock);
        }
        return LastRecords.of(entries, kafkasLog);
    }

    /**
     * @param type Kafka's interface Records
     * @return the records that Kafka is to replay: the same, or their first slice
     */
    public static Object willReplay(Object manager, Object records, Class<?> type) throws ReflectiveOperationException {
        int bytes = (Integer) type.getMethod("sizeInBytes").invoke(records);
        TrackedLog log = Managers.logOf(manager);
        return log != null && budget().events().needsSlices(log, bytes / SMALLEST_BATCH_BYTES)
                ? SlicedRecords.of(type, records)
                : records;
    }

    /** @return true if the records show a further slice now, which Kafka has to replay */
    public static boolean hasReplayed(Object records) {
        return SlicedRecords.advance(records);
    }
}
