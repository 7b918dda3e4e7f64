package io.tollgate.kafka.heap.policy;

/**
 * One count of all state. It is all that the {@link Plan} knows of the broker.
 *
 * @param afterFailover what is held, and what the broker would load if it took over from the other
 *     coordinators. That is a guess, so it may lead to packing and refusals, but not to forgetting
 * @param recentUnpacks the look-ups that had to unpack an entry, within {@link Plan#WORKING_SET_WINDOW_MS}
 * @param admittedEntryBytes what producers without transactions have added here within the window
 * @param maxReplicas the most that a partition has which this broker leads; at least 1
 * @param hasHeavyTransactionalProducer whether a transactional producer that holds much has just asked
 */
public record UsageSnapshot(
        Amounts current,
        Amounts afterFailover,
        long recentUnpacks,
        long admittedEntryBytes,
        int maxReplicas,
        boolean isHeapNearlyFull,
        boolean hasHeavyTransactionalProducer) {

    /** What a coordinator failover would add. */
    public long failoverBytes() {
        return Math.max(0, afterFailover.all() - current.all());
    }

    /** Without a failover and the collector's reading. Only this may decide what is forgotten. */
    UsageSnapshot withoutEstimates() {
        return new UsageSnapshot(
                current, current, recentUnpacks, admittedEntryBytes, maxReplicas, false, hasHeavyTransactionalProducer);
    }

    UsageSnapshot with(Amounts otherCurrent, Amounts otherAfterFailover) {
        return new UsageSnapshot(
                otherCurrent,
                otherAfterFailover,
                recentUnpacks,
                admittedEntryBytes,
                maxReplicas,
                isHeapNearlyFull,
                hasHeavyTransactionalProducer);
    }
}
