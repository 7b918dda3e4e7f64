package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Limits;

/**
 * Remembers for which partitions a producer has paid. A producer has one transaction at a time, so
 * its next one in the same partition takes no further room. A busy client thus pays for what it
 * holds, and not for how often it commits.
 *
 * <p>Bounded: a table of hashes that grows with the budget, from 1,024 slots to a million. It is
 * emptied after each window, and when it is full. Every producer then pays once more. A flood pays
 * for each opening, too, so the {@link Ledger}'s pools limit how often it can fill the table.
 */
final class ChargedPartitions {
    private static final int BUDGET_BYTES_PER_SLOT = 256;
    private static final int MIN_SLOTS = 1 << 10;
    private static final int MAX_SLOTS = 1 << 20;
    private static final long ODD_MULTIPLIER = 0x9e37_79b9_7f4a_7c15L;
    private static final long EMPTY = 0;

    /** Clients choose their producer IDs, and must not find two openings with one hash. */
    private final long secret;

    // Guarded by this:
    /** Null until somebody pays. */
    private long[] hashes;

    private int size;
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

    /** The slot that has the hash, or the empty one where it belongs. */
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

    /** What was paid has left the accounts after a window, so it has to be paid again. */
    synchronized void sweep(long windowMs, long nowMs) {
        if (nowMs - sinceMs >= windowMs) {
            hashes = null;
        }
    }
}
