package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.heap.policy.Applicant;
import io.tollgate.kafka.report.RecentClients.Handle;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * The clients of the latest new producers. Kafka's entries do not name a user, and a producer adds
 * most of its entries after it is known, one partition after the other.
 *
 * <p>Bounded: {@value #SLOTS} slots, in which a newer producer replaces an older one. What that one
 * adds later counts against the budget, but for no user.
 */
final class Tickets {
    static final int SLOTS = 1 << 15;

    static final class Ticket {
        private final long producerId;
        final Applicant who;
        final Handle client;
        /** Charged at its admission, and not yet added. Guarded by this. */
        private int prepaidEntries;

        Ticket(long producerId, Applicant who, Handle client, int prepaidEntries) {
            this.producerId = producerId;
            this.who = who.withoutClient();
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

    private final AtomicReferenceArray<Ticket> slots = new AtomicReferenceArray<>(SLOTS);

    void put(Ticket ticket) {
        slots.set(slot(ticket.producerId), ticket);
    }

    /** @return null if the producer has none */
    Ticket get(long producerId) {
        Ticket ticket = slots.get(slot(producerId));
        return ticket != null && ticket.producerId == producerId ? ticket : null;
    }

    /** Producer IDs are sequential, so neighbours fall into different slots. */
    private static int slot(long producerId) {
        return (int) producerId & (SLOTS - 1);
    }
}
