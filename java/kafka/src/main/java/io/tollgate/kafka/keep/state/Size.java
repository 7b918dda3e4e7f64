package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.store.map.PackedEntries;
import io.tollgate.kafka.store.run.EntryStore;

/**
 * The producer state of one log, as counts and bytes.
 *
 * <p>A <i>verification</i> is Kafka's {@code VerificationStateEntry}. A log keeps one for a
 * transactional write from the check with its coordinator until the append.
 *
 * @param disk the one of Kafka's {@code log.dirs} that has the log
 * @param unpackedEntries the number of unpacked entries, without those that have an open
 *     transaction
 * @param packedEntries the number of packed entries, including the {@code storedEntries} on disk
 * @param movableBytes the bytes of the packed entries in the heap
 * @param indexBytes the bytes of heap for the entries on disk
 * @param storeBytes the size of the store's files
 */
public record Size(
        String disk,
        long unpackedEntries,
        long packedEntries,
        long storedEntries,
        long movableBytes,
        long indexBytes,
        long storeBytes,
        long openTransactions,
        long verifications) {
    static final Size NOTHING = new Size("", 0, 0, 0, 0, 0, 0, 0, 0);

    public static Size of(ProducerState state) {
        return of(state, 0);
    }

    /**
     * Returns the size of a log's state.
     *
     * @param reverified the size of the agent's own map in {@link Verifications}. Each item there
     *     is counted as one more verification
     */
    static Size of(ProducerState state, int reverified) {
        int open = state.openTransactions();
        int unpacked = Math.max(0, state.producers().unpackedCount() - open);
        PackedEntries packed = state.producers().packed();
        EntryStore store = state.producers().store();
        long stored = store.entries();
        return new Size(
                state.disk(),
                unpacked,
                packed.count() + stored,
                stored,
                packed.heapBytes(),
                store.indexBytes(),
                store.fileBytes(),
                open,
                state.verifications() + reverified);
    }

    public long entries() {
        return unpackedEntries + packedEntries + openTransactions;
    }

    /** Returns the bytes of heap that the packed entries take, wherever they are. */
    public long packedBytes() {
        return movableBytes + indexBytes;
    }

    long unpackedBytes() {
        return unpackedEntries * Limits.ENTRY_BYTES;
    }

    /** Returns the bytes of open transactions and verifications, which cannot be packed. */
    public long transactionBytes() {
        return openTransactions * ObjectSizes.HERE.openTransaction() + verifications * Limits.VERIFICATION_BYTES;
    }

    public long all() {
        return unpackedBytes() + packedBytes() + transactionBytes();
    }
}
