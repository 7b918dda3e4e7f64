package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.Admission.Ticket;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The tickets of the latest new producers. Kafka's entries do not name a user, and a producer adds
 * most of its entries after it is known, one partition after the other.
 *
 * <p>Bounded: {@value #SLOTS} slots, in which a newer producer replaces an older one. What that one
 * adds later counts against the budget, but for no user.
 */
final class Tickets {
    static final int SLOTS = 1 << 15;

    /** @param forTransactions null if the producer has no transactions */
    record Slot(long producerId, Ticket forEntries, Ticket forTransactions) {}

    private final AtomicReferenceArray<Slot> slots = new AtomicReferenceArray<>(SLOTS);

    void put(Slot slot) {
        slots.set(slot(slot.producerId), slot);
    }

    /** @return null if the producer has none */
    Slot get(long producerId) {
        Slot slot = slots.get(slot(producerId));
        return slot != null && slot.producerId == producerId ? slot : null;
    }

    /** Producer IDs are sequential, so neighbours fall into different slots. */
    private static int slot(long producerId) {
        return (int) producerId & (SLOTS - 1);
    }
}
