package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.jvm.GuardedBy;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Maps the IDs of recently admitted producers to their clients, so that later entries can be
 * <i>charged</i> to the right user and address. Kafka's entries do not name a user, and a producer
 * adds most of its entries after its admission, one partition after the other.
 *
 * <p>Bounded: {@value #SLOTS} slots, in which a newer producer replaces an older one. What the
 * older one adds later counts against the budget, but is charged to no user.
 */
final class ProducerOwners {
    static final int SLOTS = 1 << 15;

    static final class Owner {
        private final long producerId;
        final Requester requester;
        /**
         * The number of entries that were charged at the admission, and that Kafka has not added
         * yet.
         */
        @GuardedBy("this")
        private int prepaidEntries;

        Owner(long producerId, Requester requester, int prepaidEntries) {
            this.producerId = producerId;
            this.requester = requester;
            this.prepaidEntries = prepaidEntries;
        }

        /**
         * Uses up one of the entries that were charged at the admission. Returns false if none is
         * left.
         */
        synchronized boolean takePrepaid() {
            if (prepaidEntries == 0) {
                return false;
            }
            prepaidEntries--;
            return true;
        }
    }

    private final AtomicReferenceArray<Owner> slots = new AtomicReferenceArray<>(SLOTS);

    void put(Owner owner) {
        slots.set(slot(owner.producerId), owner);
    }

    /**
     * Returns the producer's owner, or null if the producer was not admitted here or has been
     * replaced.
     */
    Owner get(long producerId) {
        Owner owner = slots.get(slot(producerId));
        return owner != null && owner.producerId == producerId ? owner : null;
    }

    /**
     * Returns the slot of a producer ID. IDs are sequential, so recent producers get different
     * slots.
     */
    private static int slot(long producerId) {
        return (int) producerId & (SLOTS - 1);
    }
}
