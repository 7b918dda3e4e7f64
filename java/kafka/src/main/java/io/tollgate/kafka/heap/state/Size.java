package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.pack.PackedEntries;

/**
 * What a log holds.
 *
 * @param unpackedEntries without open transactions
 */
public record Size(
        long unpackedEntries, long packedEntries, long packedBytes, long openTransactions, long verifications) {
    static final Size NOTHING = new Size(0, 0, 0, 0, 0);

    public static Size of(ProducerState state) {
        return of(state, 0);
    }

    /** @param reverified the agent's own notes about verifications, which count as further ones */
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

    /** Open transactions and verifications, which cannot be packed. */
    public long transactionBytes() {
        return openTransactions * ObjectSizes.HERE.openTransaction() + verifications * Limits.VERIFICATION_BYTES;
    }

    public long all() {
        return unpackedBytes() + packedBytes + transactionBytes();
    }
}
