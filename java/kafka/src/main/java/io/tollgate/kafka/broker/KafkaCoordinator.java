package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.ids.IdMap;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import org.apache.kafka.common.TopicPartition;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The transaction coordinator of a Kafka broker of any supported version. It works by reflection:
 * Kafka offers no count, and the types of these fields differ between versions. It names
 * no class of the coordinator, so packing stays on if Kafka moves them.
 */
public final class KafkaCoordinator implements Coordinator {
    private static final String PARTITIONS = "topicPartitions";

    private static final int SAMPLED_PARTITIONS = 16;
    /** A string and the header of its array. */
    private static final int STRING_BYTES = 48;

    private final Object apis;

    /** @param apis the broker's KafkaApis */
    KafkaCoordinator(Object apis) {
        this.apis = apis;
    }

    @Override
    public Count count() throws ReflectiveOperationException {
        List<Map<?, ?>> partitions = partitions();
        long unpacked = 0;
        for (Map<?, ?> partition : partitions) {
            unpacked += partition instanceof IdMap map ? map.totals().unpacked() : partition.size();
        }
        return new Count(partitions.size(), unpacked);
    }

    /** The IDs of each partition, in concurrent maps. */
    private List<Map<?, ?>> partitions() throws ReflectiveOperationException {
        Object manager = Reflection.get(Reflection.call(apis, "txnCoordinator"), "txnManager");
        return new KafkaStateManager(manager).partitions();
    }

    @Override
    public Bytes measure(boolean freesTables) throws ReflectiveOperationException {
        long ofIds = 0;
        long ofTransactions = 0;
        long unfinished = 0;
        for (Map<?, ?> partition : partitions()) {
            for (Map.Entry<?, ?> id : partition.entrySet()) {
                if (partition instanceof IdMap map) {
                    unfinished += map.form().isFinished(id.getValue()) ? 0 : 1;
                } else {
                    ofIds += ObjectSizes.HERE.transactionalId() + ObjectSizes.ofText((String) id.getKey());
                }
                // Without the ID's lock the size may be a moment old, which is good enough.
                Object partitions = Reflection.get(id.getValue(), PARTITIONS);
                int size = sizeOf(partitions);
                if (size > 0) {
                    ofTransactions += size * (ObjectSizes.HERE.partition() + meanNameBytes(id.getValue()));
                }
                long spareBytes = spareTableBytes(partitions, size);
                if (spareBytes > 0 && !(freesTables && size == 0 && freeTable(id.getValue()))) {
                    ofIds += spareBytes;
                }
            }
        }
        return new Bytes(ofIds, ofTransactions, unfinished);
    }

    static int sizeOf(Object set) {
        return set instanceof Collection<?> java ? java.size() : ((scala.collection.Set<?>) set).size();
    }

    /** Up to Kafka 4.0 an ID keeps the table of its widest transaction, until it expires. */
    private static long spareTableBytes(Object set, int size) throws ReflectiveOperationException {
        if (set instanceof Collection) {
            return 0;
        }
        // The sizes of an ID and of its partitions include so many slots.
        long counted = Math.max(ScalaSet.HERE.leastSlots(), 3L * size);
        return Math.max(0, ScalaSet.tableOf(set).length - counted) * ObjectSizes.HERE.pointer();
    }

    /** Kafka changes the set only under the ID's lock, and keeps no other reference to it. */
    private static boolean freeTable(Object metadata) throws ReflectiveOperationException {
        Lock lock = (Lock) Reflection.get(metadata, "lock");
        if (!lock.tryLock()) {
            return false;
        }
        try {
            boolean isEmpty = sizeOf(Reflection.get(metadata, PARTITIONS)) == 0;
            if (isEmpty) {
                Reflection.field(metadata.getClass(), PARTITIONS)
                        .set(metadata, new scala.collection.mutable.HashSet<TopicPartition>());
            }
            return isEmpty;
        } finally {
            lock.unlock();
        }
    }

    /** Partitions share their topic's name only if they came in the same request. */
    private static long meanNameBytes(Object metadata) throws ReflectiveOperationException {
        Lock lock = (Lock) Reflection.get(metadata, "lock");
        if (!lock.tryLock()) {
            return STRING_BYTES;
        }
        Set<String> names = Collections.newSetFromMap(new IdentityHashMap<>());
        int sampled = 0;
        try {
            Object set = Reflection.get(metadata, PARTITIONS);
            Iterator<?> partitions = set instanceof Collection<?> java
                    ? java.iterator()
                    : CollectionConverters.asJava((scala.collection.Set<?>) set).iterator();
            for (; sampled < SAMPLED_PARTITIONS && partitions.hasNext(); sampled++) {
                names.add(((TopicPartition) partitions.next()).topic());
            }
        } finally {
            lock.unlock();
        }
        return names.stream().mapToLong(name -> STRING_BYTES + name.length()).sum() / Math.max(1, sampled);
    }
}
