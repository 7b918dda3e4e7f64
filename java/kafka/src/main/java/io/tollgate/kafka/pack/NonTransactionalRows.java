package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.PackedEntry.NONE;

/**
 * Entries as Kafka's snapshot has them, of producers without transactions. They become a block
 * without an object for each. A starting JVM has not compiled a ByteBuffer's calls well yet, so
 * this reads the fields from whole words.
 *
 * @param words {@value #WORDS} for each entry: its bytes in their order, and two of padding
 */
record NonTransactionalRows(long[] words, int count) {
    static final int WORDS = 6;

    /** @return null if one of them has a part in a transaction, or if their IDs do not rise */
    static NonTransactionalRows of(long[] words, int count) {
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
