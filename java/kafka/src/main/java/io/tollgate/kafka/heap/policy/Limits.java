package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.broker.ObjectSizes;

/**
 * The bytes of producer state from which each step comes. {@link Plan#limits} works them out.
 *
 * @param budget entries are packed above it. If the packed ones exceed it, idle ones are forgotten
 * @param refusalThreshold the heap is in danger from here on, so new producers may be refused
 * @param lastResort where the last resort begins
 */
public record Limits(long budget, long refusalThreshold, long lastResort) {
    static final Limits NONE = new Limits(0, 0, 0);

    public static final int ENTRY_BYTES = ObjectSizes.HERE.entry();
    public static final int VERIFICATION_BYTES = ObjectSizes.HERE.verification();

    /** What may still be added in danger. */
    long headroom() {
        return lastResort - refusalThreshold;
    }
}
