package io.tollgate.kafka.heap.policy;

/**
 * The broker's situation at one moment: the size of its producer state, and how clients are adding
 * to it. It is all that {@link Plan} knows about the broker.
 *
 * <p>Two values are <i>estimates</i>: {@code afterFailover} and {@code isHeapNearlyFull}. They may
 * cause packing and refusals, but never an eviction.
 *
 * @param current the bytes that the broker holds now
 * @param afterFailover those bytes, plus the transaction state that this broker would load if other
 *     coordinators failed
 * @param recentUnpacks how many lookups had to unpack an entry within {@link
 *     Plan#WORKING_SET_WINDOW_MS}
 * @param admittedEntryBytes the packed size of the non-transactional entries that this broker's
 *     clients have added within {@code producer.id.quota.min.idle.ms}
 * @param maxReplicas the largest replica count of the partitions that this broker leads; at least 1
 * @param isHeapNearlyFull whether the garbage collector reports a heap that stays nearly full
 * @param hasHeavyTransactionalProducer whether one of the heaviest clients has sent a transactional
 *     request that adds state, since the background thread last looked
 */
public record UsageSnapshot(
        Amounts current,
        Amounts afterFailover,
        long recentUnpacks,
        long admittedEntryBytes,
        int maxReplicas,
        boolean isHeapNearlyFull,
        boolean hasHeavyTransactionalProducer) {

    /**
     * Returns the bytes of transaction state that a coordinator failover would add to this broker.
     */
    public long failoverBytes() {
        return Math.max(0, afterFailover.all() - current.all());
    }

    /**
     * Returns this usage without a coordinator failover and without a nearly full heap. Only such a
     * usage may decide what is evicted.
     */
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
