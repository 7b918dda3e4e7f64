package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.heap.policy.Requester;
import io.tollgate.kafka.report.RecentClients.Handle;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The clients of the latest new producers. Kafka's entries do not name a user, and a producer adds
 * most of its entries after it is known, one partition after the other.
 *
 * <p>Bounded: {@value #SLOTS} slots, in which a newer producer replaces an older one. What that one
 * adds later counts against the budget, but for no user.
 */
final class ProducerOwners {
    static final int SLOTS = 1 << 15;

    static final class Owner {
        private final long producerId;
        final Requester requester;
        final Handle client;
        /** Charged at its admission, and not yet added. Guarded by this. */
        private int prepaidEntries;

        Owner(long producerId, Requester requester, Handle client, int prepaidEntries) {
            this.producerId = producerId;
            this.requester = requester.withoutClient();
            this.client = client;
            this.prepaidEntries = prepaidEntries;
        }

        /** @return whether one more entry has been paid for */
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

    /** @return null if the producer has none */
    Owner get(long producerId) {
        Owner owner = slots.get(slot(producerId));
        return owner != null && owner.producerId == producerId ? owner : null;
    }

    /** Producer IDs are sequential, so neighbours fall into different slots. */
    private static int slot(long producerId) {
        return (int) producerId & (SLOTS - 1);
    }
}
