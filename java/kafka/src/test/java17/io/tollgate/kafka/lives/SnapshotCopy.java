package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** A snapshot of Kafka as it was at one moment. It uses no code of the agent. */
record SnapshotCopy(Path path, ByteBuffer bytes) {
    private static final int COUNT_AT = 6;
    private static final int ENTRIES_AT = 10;
    private static final int ENTRY_BYTES = 46;
    private static final int NUMBER_IN_LINK = 10;
    private static final int TIME_IN_ENTRY = 26;
    private static final int TRANSACTION_IN_ENTRY = 38;
    private static final long NO_TIME = -1;

    static SnapshotCopy of(Path path) throws IOException {
        return new SnapshotCopy(path, ByteBuffer.wrap(Files.readAllBytes(path)));
    }

    /** Crashes and damage in the lives change a snapshot's length. */
    boolean isIntact() {
        return bytes.limit() >= ENTRIES_AT && bytes.limit() == ENTRIES_AT + (long) ENTRY_BYTES * bytes.getInt(COUNT_AT);
    }

    long offset() {
        return Partition.offsetOf(path);
    }

    /** Whether a split snapshot has more than its link and its open transactions. */
    boolean hasClosedEntries() {
        return bytesBesideOpenTransactions() > ENTRIES_AT + ENTRY_BYTES;
    }

    long bytesBesideOpenTransactions() {
        return bytes.limit() - (long) ENTRY_BYTES * transactionOffsets().size();
    }

    /** Returns the first offsets of its open transactions. */
    Set<Long> transactionOffsets() {
        Set<Long> offsets = new HashSet<>();
        for (int at = ENTRIES_AT; at + ENTRY_BYTES <= bytes.limit(); at += ENTRY_BYTES) {
            offsets.add(bytes.getLong(at + TRANSACTION_IN_ENTRY));
        }
        offsets.remove(-1L);
        return offsets;
    }

    boolean isEmpty() {
        return bytes.limit() == 0;
    }

    /** The link is the first entry. */
    boolean isSplit() {
        return isIntact() && bytes.limit() > ENTRIES_AT && bytes.getLong(ENTRIES_AT) == -1;
    }

    /** Returns the random number that a split snapshot shares with its packed file. */
    int numberOfFile() {
        return bytes.getInt(ENTRIES_AT + NUMBER_IN_LINK);
    }

    /**
     * Returns the producers whose entries have a time. Kafka drops the others as expired when it
     * loads the snapshot. It makes such entries when it replays markers that its cleaner emptied.
     */
    Set<Long> producerIds() {
        Set<Long> ids = new HashSet<>();
        for (int at = ENTRIES_AT; at < bytes.limit(); at += ENTRY_BYTES) {
            if (bytes.getLong(at + TIME_IN_ENTRY) != NO_TIME) {
                ids.add(bytes.getLong(at));
            }
        }
        return ids;
    }
}
