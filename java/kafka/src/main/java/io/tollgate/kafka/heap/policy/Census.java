package io.tollgate.kafka.heap.policy;

/**
 * One count of all state. It is all that the {@link Plan} knows of the broker.
 *
 * @param expected what is held, and what the broker would load if it took over from the other
 *     coordinators. That is a guess, so it may lead to packing and refusals, but not to forgetting
 * @param unpackings the look-ups that had to unpack an entry, within {@link Plan#UNPACKINGS_MS}
 * @param admittedEntryBytes what producers without transactions have added here within the window
 * @param replicas the most that a partition has which this broker leads; at least 1
 * @param hasHeavyTransactions whether a transactional producer that holds much has just asked
 */
public record Census(
        Amounts held,
        Amounts expected,
        long unpackings,
        long admittedEntryBytes,
        int replicas,
        boolean isHeapNearlyFull,
        boolean hasHeavyTransactions) {

    /** What a coordinator failover would add. */
    public long failoverBytes() {
        return Math.max(0, expected.all() - held.all());
    }

    /** Without a failover and the collector's reading. Only this may decide what is forgotten. */
    Census withoutEstimates() {
        return new Census(held, held, unpackings, admittedEntryBytes, replicas, false, hasHeavyTransactions);
    }

    Census with(Amounts otherHeld, Amounts otherExpected) {
        return new Census(
                otherHeld,
                otherExpected,
                unpackings,
                admittedEntryBytes,
                replicas,
                isHeapNearlyFull,
                hasHeavyTransactions);
    }
}
