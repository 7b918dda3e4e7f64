package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.plan.Limits;

/**
 * Remembers the partitions in which each producer was already charged for an open transaction. A
 * <i>charge</i> counts against the producer's user and address in the {@link Ledger}.
 *
 * <p>A producer has one transaction at a time, so its next one in the same partition takes no
 * further memory. A busy client is thus charged for the state that it holds, and not for how often
 * it commits.
 *
 * <p>Bounded: an open-addressing table of hashes, with 1,024 to a million slots depending on the
 * budget. The table is emptied when it is full, and after each {@code transaction.max.timeout.ms}.
 * Every producer is then charged once more. A hostile client cannot fill the table often, because
 * each slot costs a charge.
 */
final class ChargedPartitions {
    private static final int BUDGET_BYTES_PER_SLOT = 256;
    private static final int MIN_SLOTS = 1 << 10;
    private static final int MAX_SLOTS = 1 << 20;
    private static final long ODD_MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;
    private static final long EMPTY = 0;

    /**
     * The hash function's random seed. Clients choose their producer IDs, and must not be able to
     * find two pairs of producer and partition with the same hash.
     */
    private final long secret;

    /** The table of hashes. Null while it is empty. */
    @GuardedBy("this")
    private long[] hashes;

    @GuardedBy("this")
    private int size;

    @GuardedBy("this")
    private long sinceMs;

    ChargedPartitions(long secret) {
        this.secret = secret;
    }

    synchronized boolean contains(Opening opening) {
        return hashes != null && hashes[slotOf(hash(opening))] != EMPTY;
    }

    synchronized void add(Opening opening, Limits limits, long nowMs) {
        if (hashes == null || size >= hashes.length * 3 / 4) {
            long wanted = Math.max(MIN_SLOTS, Math.min(MAX_SLOTS, limits.budget() / BUDGET_BYTES_PER_SLOT));
            hashes = new long[Integer.highestOneBit((int) wanted)];
            size = 0;
            sinceMs = nowMs;
        }
        long hash = hash(opening);
        int slot = slotOf(hash);
        if (hashes[slot] == EMPTY) {
            hashes[slot] = hash;
            size++;
        }
    }

    /** Returns the slot that has the hash, or else the empty slot where it belongs. */
    private int slotOf(long hash) {
        int slot = (int) (hash >>> Integer.SIZE) & (hashes.length - 1);
        while (hashes[slot] != EMPTY && hashes[slot] != hash) {
            slot = (slot + 1) & (hashes.length - 1);
        }
        return slot;
    }

    private long hash(Opening opening) {
        long hash = mix(mix(secret, opening.producerId()), opening.partition());
        for (int i = 0; i < opening.topic().length(); i++) {
            hash = mix(hash, opening.topic().charAt(i));
        }
        return hash | 1;
    }

    private static long mix(long hash, long value) {
        long product = (hash ^ value) * ODD_MULTIPLIER;
        return (product ^ product >>> 29) * ODD_MULTIPLIER;
    }

    /**
     * Empties the table once it is {@code windowMs} old. The ledger drops charges after that time,
     * so the partitions must be charged again.
     */
    synchronized void sweep(long windowMs, long nowMs) {
        if (nowMs - sinceMs >= windowMs) {
            hashes = null;
        }
    }
}
