package io.tollgate.kafka.hooks;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.broker.KafkaProducerState;
import io.tollgate.kafka.broker.KafkaSettings;
import io.tollgate.kafka.broker.KafkaTopics;
import io.tollgate.kafka.broker.LastRecords;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.heap.Jvm;
import io.tollgate.kafka.pack.LastBatches;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.seen.OldProducers;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Called by Kafka's logs and their producer state. Public only because Kafka's packages call it. No
 * method throws unless it says so, and none runs for a producer whose entry is unpacked, except
 * at the start of a transaction.
 */
public final class HeapCallbacks {
    /** The header of a record batch. */
    private static final int SMALLEST_BATCH_BYTES = 61;

    private static final Jvm JVM = Jvm.real();
    static final OldProducers OLD_PRODUCERS = new OldProducers(JVM.heapBytes(), JVM::nowMs);
    static final HeapBudget BUDGET = new HeapBudget(JVM, HeapCallbacks::stateOf, OLD_PRODUCERS, HeapCallbacks::canPack);

    /** Set while a thread answers DescribeProducers. */
    private static final ThreadLocal<Boolean> DESCRIBES = new ThreadLocal<>();

    /** Ties a map to the manager that has it. */
    record MapOwner(Object manager) implements ProducerMap.Owner {
        @Override
        public boolean willUnpack() {
            try {
                return BUDGET.events().willUnpack(manager);
            } catch (Throwable e) {
                BUDGET.addFault(e);
                return false;
            }
        }

        @Override
        public int mostListed() {
            return DESCRIBES.get() == null
                    ? Integer.MAX_VALUE
                    : BUDGET.snapshots().mostListed();
        }
    }

    private HeapCallbacks() {}

    private static ProducerState stateOf(Object manager) {
        try {
            return new KafkaProducerState(manager);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * It also holds on a broker that the agent does not guard. The mode of its metadata does not
     * matter.
     */
    private static boolean canPack() {
        return Feature.HEAP_BUDGET.fits(HeapCallbacks.class.getClassLoader(), Map.of("process.roles", "broker"));
    }

    /** With ZooKeeper, a broker loads its logs before it has a guard. */
    public static void logsWillLoad(Object config) {
        try {
            Map<String, ?> properties = KafkaSettings.properties(config);
            ClassLoader kafka = config.getClass().getClassLoader();
            if (Feature.hasZooKeeper(properties)
                    && Feature.REQUESTS.fits(kafka, properties)
                    && Feature.OLD_PRODUCERS.fits(kafka, properties)) {
                startEarly(kafka, properties);
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    private static void startEarly(ClassLoader kafka, Map<String, ?> properties) {
        Settings settings = Settings.readLeniently(properties);
        if (settings.mode() != Mode.OFF) {
            EngineLoader.load(properties);
        }
        OLD_PRODUCERS.configure(settings);
        prepareLoads(kafka, properties, settings);
        if (Feature.HEAP_BUDGET.fits(kafka, properties)) {
            BUDGET.configure(settings);
            BUDGET.startThread();
        }
    }

    /** In any mode, because the broker may have packed before. */
    static void prepareLoads(ClassLoader kafka, Map<String, ?> properties, Settings settings) {
        BUDGET.prepareLoads(settings);
        // Only its own hook counts here, so that a broker in mode off runs no proof unless it has
        // packed.
        if (Feature.CLEANER_BUFFER.lack(kafka, properties) == null) {
            BUDGET.cleanerBuffer().expectCleaner();
        }
    }

    /** @return the map in which a new manager is to keep its entries */
    public static Map<?, ?> created(Object manager, File directory) {
        if (ProofRun.isCurrentThread()) {
            // The proof asks what Kafka does without the agent.
            return new HashMap<>();
        }
        try {
            BUDGET.disks().willLoad(directory.toPath());
            BUDGET.cleanerBuffer().hold();
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
        return KafkaEntries.newMap(new MapOwner(manager));
    }

    /** @return null if the log cleaner is to allocate its buffer */
    public static ByteBuffer cleanerBuffer(int bytes) {
        return BUDGET.cleanerBuffer().take(bytes);
    }

    public static void opened(Object log, Object manager, Object lock) {
        try {
            // A log's state is loaded before the log, so its hook is settled by now.
            if (Feature.HEAP_BUDGET.isApplied(ProducerStateHook.class)) {
                BUDGET.events().opened(manager, lock, () -> LastRecords.isCompacted(log));
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void closed(Object manager) {
        BUDGET.events().closed(manager);
    }

    public static void added(Object manager, Object partition, long producerId) {
        try {
            if (BUDGET.isInUse()) {
                BUDGET.events().added(manager, producerId);
            } else if (OLD_PRODUCERS.isOn()) {
                String topic = KafkaTopics.topicOf(partition);
                OLD_PRODUCERS.addedWithoutBudget(manager, topic, KafkaTopics.isInternal(topic), producerId);
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void began(Object manager) {
        try {
            BUDGET.events().began(manager);
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void verifies(Object manager, long producerId, boolean isNew) {
        try {
            BUDGET.events().verifies(manager, producerId, isNew);
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void expired(Object manager, Object entry) {
        try {
            if (BUDGET.isInUse() && !ProofRun.isCurrentThread()) {
                BUDGET.events().expired(manager, KafkaEntries.producerIdOf(entry));
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void truncated(Object manager, long endOffset) {
        BUDGET.events().truncated(manager, endOffset);
    }

    /** @param producers the manager's map */
    public static void willExpire(Object manager, Object producers, long nowMs) {
        try {
            if (producers instanceof ProducerMap) {
                BUDGET.events().willExpire(manager, nowMs);
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void hasExpired(Object manager, Object producers) {
        try {
            if (producers instanceof ProducerMap<?> map) {
                map.endExpiry();
                BUDGET.events().hasExpired(manager);
            }
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    public static void willDescribe() {
        DESCRIBES.set(true);
    }

    public static void hasDescribed() {
        DESCRIBES.remove();
    }

    /**
     * Answers for each log that could have packed entries, because one that has none now may get
     * some before Kafka's code takes the lock. It may throw.
     *
     * @return null if Kafka is to copy the entries
     */
    public static Object lastRecords(Object log, Object manager, Object lock) {
        if (!BUDGET.snapshots().mayPack()) {
            return null;
        }
        LastBatches entries;
        synchronized (lock) {
            entries = BUDGET.events().stateOf(manager).producers().lastBatches();
        }
        return LastRecords.of(entries, log);
    }

    /**
     * @param type Kafka's interface Records
     * @return the records that Kafka is to replay: the same, or their first slice
     */
    public static Object willReplay(Object manager, Object records, Class<?> type) {
        try {
            int bytes = (Integer) type.getMethod("sizeInBytes").invoke(records);
            return BUDGET.events().isTooMuchAtOnce(manager, bytes / SMALLEST_BATCH_BYTES)
                    ? SlicedRecords.of(type, records)
                    : records;
        } catch (Throwable e) {
            BUDGET.addFault(e);
            return records;
        }
    }

    /** @return true if the records show a further slice now, which Kafka has to replay */
    public static boolean hasReplayed(Object records) {
        return SlicedRecords.advance(records);
    }
}
