package io.tollgate.kafka.heap;

/**
 * All that a decision needs beside the {@link Usage}: the settings, and what the latest tick found.
 * It is one value, so no thread decides on half of a tick.
 *
 * @param recentBytes what was added or loaded within the policy's window, by anybody
 * @param settledBytes state that is older
 */
record Thresholds(Policy policy, boolean isHeapNearlyFull, long recentBytes, long settledBytes) {
    static final Thresholds OFF = new Thresholds(Policy.OFF, false, 0, 0);

    Thresholds with(Policy other) {
        return new Thresholds(other, isHeapNearlyFull, recentBytes, settledBytes);
    }

    Limits limits() {
        return policy.limits();
    }

    /** The limits for the entries of new producers. In a nearly full heap they are lower. */
    Limits ofNewEntries() {
        return isHeapNearlyFull ? limits().withoutRoomAboveBudget() : limits();
    }

    /** What all clients may add within the window without a refusal, if the heap is in danger. */
    long allowedInWindow() {
        return ofNewEntries().allowedInWindow(settledBytes);
    }
}
