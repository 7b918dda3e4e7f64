package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.KafkaSnapshot.ENTRY_BYTES;
import static io.tollgate.kafka.pack.PackedEntry.NONE;

import java.nio.ByteBuffer;

/**
 * Entries as Kafka's snapshot has them, of producers without transactions. They become a block
 * without an object for each, so that a start from a stock broker's files is as quick as Kafka's.
 *
 * @param bytes begins with the first of them
 */
record PlainRows(ByteBuffer bytes, int count) {
    // Where an entry has its fields. It begins with its producer ID.
    private static final int EPOCH = 8;
    private static final int LAST_SEQUENCE = 10;
    private static final int LAST_OFFSET = 14;
    private static final int OFFSET_DELTA = 22;
    private static final int TIME = 26;
    private static final int COORDINATOR_EPOCH = 34;
    private static final int TRANSACTION_OFFSET = 38;

    /** @return null if one of them has a part in a transaction, or if their IDs do not rise */
    static PlainRows of(ByteBuffer bytes, int count) {
        PlainRows rows = new PlainRows(bytes, count);
        for (int row = 0; row < count; row++) {
            if (!rows.isPlain(row) || row > 0 && rows.producerId(row - 1) >= rows.producerId(row)) {
                return null;
            }
        }
        return rows;
    }

    private boolean isPlain(int row) {
        return lastOffset(row) >= 0
                && bytes.getInt(row * ENTRY_BYTES + COORDINATOR_EPOCH) == NONE
                && bytes.getLong(row * ENTRY_BYTES + TRANSACTION_OFFSET) < 0;
    }

    long producerId(int row) {
        return bytes.getLong(row * ENTRY_BYTES);
    }

    short epoch(int row) {
        return bytes.getShort(row * ENTRY_BYTES + EPOCH);
    }

    int lastSequence(int row) {
        return bytes.getInt(row * ENTRY_BYTES + LAST_SEQUENCE);
    }

    long lastOffset(int row) {
        return bytes.getLong(row * ENTRY_BYTES + LAST_OFFSET);
    }

    int offsetDelta(int row) {
        return bytes.getInt(row * ENTRY_BYTES + OFFSET_DELTA);
    }

    long timeMs(int row) {
        return bytes.getLong(row * ENTRY_BYTES + TIME);
    }
}
