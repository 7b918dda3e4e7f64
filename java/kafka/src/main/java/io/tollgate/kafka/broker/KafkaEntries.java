package io.tollgate.kafka.broker;

import static io.tollgate.kafka.store.block.PackedEntry.FIELDS;
import static io.tollgate.kafka.store.block.PackedEntry.LAST_OFFSET;
import static io.tollgate.kafka.store.block.PackedEntry.LAST_SEQUENCE;
import static io.tollgate.kafka.store.block.PackedEntry.NONE;
import static io.tollgate.kafka.store.block.PackedEntry.OFFSET_DELTA;
import static io.tollgate.kafka.store.block.PackedEntry.TIME;

import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.ProducerMap;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.invoke.MethodType;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.storage.internals.log.BatchMetadata;
import org.apache.kafka.storage.internals.log.CorruptSnapshotException;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;

/**
 * Copies a ProducerStateEntry of any supported version. {@code ProducerStateHook} has checked that
 * it has no other fields than those that are copied here.
 */
public final class KafkaEntries implements ProducerMap.Codec<ProducerStateEntry> {
    static final KafkaEntries CODEC = new KafkaEntries();

    /** An entry that keeps so many batches is taken to keep all. */
    private static final int ENDLESS_BATCHES = 10_000;

    // The constructor of an entry differs between Kafka versions. These members do not, but they
    // are not public in all of them.
    private static final MethodHandle EMPTY = method("empty", ProducerStateEntry.class, long.class);
    private static final MethodHandle ADD_BATCH =
            method("addBatch", void.class, short.class, int.class, long.class, int.class, long.class);
    private static final MethodHandle UPDATE = method("update", void.class, short.class, int.class, long.class);
    private static final MethodHandle MERGE = method("update", void.class, ProducerStateEntry.class);
    private static final MethodHandle OPEN_TRANSACTION = method("setCurrentTxnFirstOffset", void.class, long.class);
    private static final MethodHandle SEQUENCE_OF = batchField("lastSeq", int.class);
    private static final MethodHandle OFFSET_OF = batchField("lastOffset", long.class);
    private static final MethodHandle DELTA_OF = batchField("offsetDelta", int.class);
    private static final MethodHandle TIME_OF = batchField("timestamp", long.class);

    private KafkaEntries() {}

    public static ProducerMap<?> newMap(ProducerMap.Owner owner) {
        return new ProducerMap<>(CODEC, owner);
    }

    public static List<?> fromPacked(List<PackedEntry> entries) {
        return entries.stream().map(CODEC::fromPacked).toList();
    }

    /** @param entry a ProducerStateEntry */
    public static long producerIdOf(Object entry) {
        return ((ProducerStateEntry) entry).producerId();
    }

    /** Kafka deletes a snapshot after this exception, and loads an older one. */
    public static RuntimeException unusableSnapshot(String why) {
        return new CorruptSnapshotException(why);
    }

    @Override
    public PackedEntry toPacked(ProducerStateEntry entry) {
        Collection<BatchMetadata> metadata = entry.batchMetadata();
        long[] batches = new long[metadata.size() * FIELDS];
        int at = 0;
        try {
            for (BatchMetadata batch : metadata) {
                batches[at + LAST_SEQUENCE] = (int) SEQUENCE_OF.invokeExact(batch);
                batches[at + LAST_OFFSET] = (long) OFFSET_OF.invokeExact(batch);
                batches[at + OFFSET_DELTA] = (int) DELTA_OF.invokeExact(batch);
                batches[at + TIME] = (long) TIME_OF.invokeExact(batch);
                at += FIELDS;
            }
        } catch (Throwable e) {
            throw unchecked(e);
        }
        return new PackedEntry(
                entry.producerId(),
                entry.producerEpoch(),
                entry.coordinatorEpoch(),
                entry.lastTimestamp(),
                entry.currentTxnFirstOffset().orElse(NONE),
                batches);
    }

    @Override
    public ProducerStateEntry fromPacked(PackedEntry packed) {
        long[] batches = packed.batches();
        try {
            ProducerStateEntry entry = (ProducerStateEntry) EMPTY.invokeExact(packed.producerId());
            for (int at = 0; at < batches.length; at += FIELDS) {
                int lastSequence = (int) batches[at + LAST_SEQUENCE];
                long lastOffset = batches[at + LAST_OFFSET];
                int offsetDelta = (int) batches[at + OFFSET_DELTA];
                ADD_BATCH.invokeExact(entry, packed.epoch(), lastSequence, lastOffset, offsetDelta, batches[at + TIME]);
            }
            UPDATE.invokeExact(entry, packed.epoch(), packed.coordinatorEpoch(), packed.lastTimeMs());
            if (packed.hasOpenTransaction()) {
                OPEN_TRANSACTION.invokeExact(entry, packed.transactionOffset());
            }
            return entry;
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    /**
     * Does what Kafka does for a write: it collects the change in an entry of its own, and merges
     * that into the one of the log.
     */
    static void append(ProducerStateEntry entry, PackedEntry change) {
        try {
            MERGE.invokeExact(entry, CODEC.fromPacked(change));
        } catch (Throwable e) {
            throw unchecked(e);
        }
    }

    /** How many batches an entry of this Kafka keeps. A constant might not tell, so it tries. */
    static int batchesKept() {
        ProducerStateEntry entry = CODEC.fromPacked(new PackedEntry(0, (short) 0, NONE, 0, NONE, new long[0]));
        for (int kept = 0; kept < ENDLESS_BATCHES; kept++) {
            append(entry, new PackedEntry(0, (short) 0, NONE, 0, NONE, new long[] {kept, kept, 0, 0}));
            if (entry.batchMetadata().size() <= kept) {
                return kept;
            }
        }
        throw new IllegalStateException("an entry keeps " + ENDLESS_BATCHES + " batches or more");
    }

    /** None of the handles has a checked exception. */
    private static RuntimeException unchecked(Throwable e) {
        if (e instanceof Error error) {
            throw error;
        }
        return (RuntimeException) e;
    }

    private static MethodHandle method(String name, Class<?> result, Class<?>... parameters) {
        try {
            Lookup lookup = MethodHandles.privateLookupIn(ProducerStateEntry.class, MethodHandles.lookup());
            MethodType type = MethodType.methodType(result, parameters);
            return result == void.class
                    ? lookup.findVirtual(ProducerStateEntry.class, name, type)
                    : lookup.findStatic(ProducerStateEntry.class, name, type);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private static MethodHandle batchField(String name, Class<?> type) {
        try {
            return MethodHandles.privateLookupIn(BatchMetadata.class, MethodHandles.lookup())
                    .findGetter(BatchMetadata.class, name, type);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }
}
