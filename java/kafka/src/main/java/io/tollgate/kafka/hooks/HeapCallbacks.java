package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.broker.KafkaSettings;
import io.tollgate.kafka.broker.KafkaTopics;
import io.tollgate.kafka.broker.LastRecords;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.pack.LastBatches;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.seen.OldProducers;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Called by Kafka's logs and their producer state. Public only because Kafka's packages call it. No
 * method runs for a producer whose entry is unpacked, except at the start of a transaction.
 */
public final class HeapCallbacks {
    /** The header of a record batch. */
    private static final int SMALLEST_BATCH_BYTES = 61;

    /** Ties a map to the manager that has it. */
    record MapOwner(Object manager) implements ProducerMap.Owner {
        @Override
        public boolean willUnpack() {
            try {
                return budget().events().willUnpack(manager);
            } catch (Throwable e) {
                budget().addFault(e);
                return false;
            }
        }

        @Override
        public int mostListed() {
            return AgentRuntime.current().describes.get() == null
                    ? Integer.MAX_VALUE
                    : budget().snapshots().mostListed();
        }
    }

    private HeapCallbacks() {}

    static HeapBudget budget() {
        return AgentRuntime.current().budget;
    }

    /** {@link FaultHandler} calls it for the advice of every hook. */
    public static void failed(Throwable cause) {
        budget().addFault(cause);
    }

    public static void logsWillLoad(Object config) {
        AgentRuntime.current().logsWillLoad(config.getClass().getClassLoader(), KafkaSettings.properties(config));
    }

    /** @return the map in which a new manager is to keep its entries */
    public static Map<?, ?> created(Object manager, File directory) {
        if (ProofRun.isCurrentThread()) {
            // The proof asks what Kafka does without the agent.
            return new HashMap<>();
        }
        try {
            budget().disks().willLoad(directory.toPath());
            budget().cleanerBuffer().hold();
        } catch (Throwable e) {
            // The log must get its map all the same, or it could not load packed entries.
            failed(e);
        }
        return KafkaEntries.newMap(new MapOwner(manager));
    }

    /** @return null if the log cleaner is to allocate its buffer */
    public static ByteBuffer cleanerBuffer(int bytes) {
        return budget().cleanerBuffer().take(bytes);
    }

    public static void opened(Object log, Object manager, Object lock) {
        // A log's state is loaded before the log, so its hook is settled by now.
        if (Feature.HEAP_BUDGET.isApplied(ProducerStateHook.class)) {
            budget().events().opened(manager, lock, () -> LastRecords.isCompacted(log));
        }
    }

    public static void closed(Object manager) {
        budget().events().closed(manager);
    }

    public static void added(Object manager, Object partition, long producerId) {
        OldProducers oldProducers = AgentRuntime.current().oldProducers;
        if (budget().fits()) {
            budget().events().added(manager, producerId);
        } else if (oldProducers.isOn()) {
            String topic = KafkaTopics.topicOf(partition);
            oldProducers.addedWithoutBudget(manager, topic, KafkaTopics.isInternal(topic), producerId);
        }
    }

    public static void began(Object manager) {
        budget().events().began(manager);
    }

    public static void verifies(Object manager, long producerId, boolean isNew) {
        budget().events().verifies(manager, producerId, isNew);
    }

    public static void expired(Object manager, Object entry) {
        if (budget().fits() && !ProofRun.isCurrentThread()) {
            budget().events().expired(manager, KafkaEntries.producerIdOf(entry));
        }
    }

    public static void truncated(Object manager, long endOffset) {
        budget().events().truncated(manager, endOffset);
    }

    /** @param producers the manager's map */
    public static void willExpire(Object manager, Object producers, long nowMs) {
        if (producers instanceof ProducerMap) {
            budget().events().willExpire(manager, nowMs);
        }
    }

    public static void hasExpired(Object manager, Object producers) {
        if (producers instanceof ProducerMap<?> map) {
            map.endExpiry();
            budget().events().hasExpired(manager);
        }
    }

    public static void willDescribe() {
        AgentRuntime.current().describes.set(true);
    }

    public static void hasDescribed() {
        AgentRuntime.current().describes.remove();
    }

    /**
     * Answers for each log that could have packed entries, because one that has none now may get
     * some before Kafka's code takes the lock.
     *
     * @return null if Kafka is to copy the entries
     */
    public static Object lastRecords(Object log, Object manager, Object lock) {
        if (!budget().fits()) {
            return null;
        }
        LastBatches entries;
        synchronized (lock) {
            ProducerMap<?> producers = budget().events().stateOf(manager).producers();
            if (!budget().snapshots().mayBePacked(producers)) {
                return null;
            }
            entries = producers.lastBatches();
        }
        return LastRecords.of(entries, log);
    }

    /**
     * @param type Kafka's interface Records
     * @return the records that Kafka is to replay: the same, or their first slice
     */
    public static Object willReplay(Object manager, Object records, Class<?> type) throws ReflectiveOperationException {
        int bytes = (Integer) type.getMethod("sizeInBytes").invoke(records);
        return budget().events().isTooMuchAtOnce(manager, bytes / SMALLEST_BATCH_BYTES)
                ? SlicedRecords.of(type, records)
                : records;
    }

    /** @return true if the records show a further slice now, which Kafka has to replay */
    public static boolean hasReplayed(Object records) {
        return SlicedRecords.advance(records);
    }
}
