package io.tollgate.kafka.lives.inside;

import io.tollgate.kafka.lives.Entry;
import io.tollgate.kafka.lives.Entry.Batch;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.storage.internals.log.BatchMetadata;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;

/** Turns entries into the form in which the twins are compared. */
final class EntryCopies {
    private static final Field SEQUENCE = batchField("lastSeq");
    private static final Field OFFSET = batchField("lastOffset");
    private static final Field DELTA = batchField("offsetDelta");
    private static final Field TIME = batchField("timestamp");

    private EntryCopies() {}

    private static Field batchField(String name) {
        try {
            return Calls.field(BatchMetadata.class, name);
        } catch (NoSuchFieldException e) {
            throw new AssertionError(e);
        }
    }

    /** It uses no code of the agent, so a fault of that cannot be on both sides. */
    static Entry of(ProducerStateEntry entry) throws IllegalAccessException {
        List<Batch> batches = new ArrayList<>();
        for (BatchMetadata batch : entry.batchMetadata()) {
            batches.add(
                    new Batch(SEQUENCE.getInt(batch), OFFSET.getLong(batch), DELTA.getInt(batch), TIME.getLong(batch)));
        }
        long transactionOffset = entry.currentTxnFirstOffset().orElse(-1);
        return new Entry(
                entry.producerEpoch(), entry.coordinatorEpoch(), entry.lastTimestamp(), transactionOffset, batches);
    }
}
