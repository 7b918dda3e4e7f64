package io.tollgate.kafka.store.block;

import static io.tollgate.kafka.store.block.PackedEntry.NONE;

/**
 * Entries of non-transactional producers, in the byte layout of Kafka's snapshot. Each entry is one
 * <i>row</i>. Rows can be encoded as a {@link Block} without an object for each entry. The
 * accessors shift the fields out of 64-bit words, because a ByteBuffer's methods are still slow at
 * startup, before the JIT compiler has optimised them.
 *
 * @param words {@value #WORDS} big-endian words for each row: the entry's 46 bytes, and 2 bytes of
 *     padding
 * @param count the number of rows
 */
public record NonTransactionalRows(long[] words, int count) {
    public static final int WORDS = 6;

    /**
     * Returns the rows in these words, or null if an entry may be transactional or the producer IDs
     * do not ascend.
     */
    public static NonTransactionalRows of(long[] words, int count) {
        for (int at = 0; at < count * WORDS; at += WORDS) {
            boolean hasBatch = (short) words[at + 1] >= 0;
            int coordinatorEpoch = (int) (words[at + 4] >>> 16);
            boolean isOpen = (short) words[at + 4] >= 0;
            if (!hasBatch || coordinatorEpoch != NONE || isOpen || at > 0 && words[at - WORDS] >= words[at]) {
                return null;
            }
        }
        return new NonTransactionalRows(words, count);
    }

    long producerId(int row) {
        return words[row * WORDS];
    }

    short epoch(int row) {
        return (short) (words[row * WORDS + 1] >>> 48);
    }

    int lastSequence(int row) {
        return (int) (words[row * WORDS + 1] >>> 16);
    }

    long lastOffset(int row) {
        int at = row * WORDS;
        return words[at + 1] << 48 | words[at + 2] >>> 16;
    }

    int offsetDelta(int row) {
        int at = row * WORDS;
        return (int) (words[at + 2] << 16 | words[at + 3] >>> 48);
    }

    long timeMs(int row) {
        int at = row * WORDS;
        return words[at + 3] << 16 | words[at + 4] >>> 48;
    }
}
