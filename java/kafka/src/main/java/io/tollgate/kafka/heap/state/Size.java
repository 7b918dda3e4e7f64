package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.pack.PackedEntries;

/**
 * The producer state of one log, as counts and bytes.
 *
 * <p>A <i>verification</i> is Kafka's {@code VerificationStateEntry}. A log keeps one for a
 * transactional write from the check with its coordinator until the append.
 *
 * @param unpackedEntries the number of unpacked entries, without those that have an open
 *     transaction
 */
public record Size(
        long unpackedEntries, long packedEntries, long packedBytes, long openTransactions, long verifications) {
    static final Size NOTHING = new Size(0, 0, 0, 0, 0);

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
        return new Size(unpacked, packed.count(), packed.heapBytes(), open, state.verifications() + reverified);
    }

    public long entries() {
        return unpackedEntries + packedEntries + openTransactions;
    }

    long unpackedBytes() {
        return unpackedEntries * Limits.ENTRY_BYTES;
    }

    /** Returns the bytes of open transactions and verifications, which cannot be packed. */
    public long transactionBytes() {
        return openTransactions * ObjectSizes.HERE.openTransaction() + verifications * Limits.VERIFICATION_BYTES;
    }

    public long all() {
        return unpackedBytes() + packedBytes + transactionBytes();
    }
}
