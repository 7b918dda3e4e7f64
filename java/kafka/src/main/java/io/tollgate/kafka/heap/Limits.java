package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ObjectSizes;

/**
 * The bytes of producer state from which each step comes.
 *
 * @param budget entries are packed above it. If the packed ones exceed it, idle ones are forgotten
 * @param refuseAbove the heap is in danger from here on, so new producers may be refused
 * @param forgetActiveAbove where the last resort begins
 */
record Limits(long budget, long refuseAbove, long forgetActiveAbove) {
    static final Limits NONE = new Limits(0, 0, 0);

    static final int ENTRY_BYTES = ObjectSizes.HERE.entry();
    static final int VERIFICATION_BYTES = ObjectSizes.HERE.verification();

    /**
     * With the default share: a quarter, a half and five eighths of the heap. Larger shares and
     * small heaps have less room above the budget.
     *
     * @param reservedBytes what Kafka takes in any case
     */
    static Limits of(long heapBytes, double share, long reservedBytes) {
        long budget = (long) (heapBytes * share);
        long room = Math.max(budget, heapBytes - reservedBytes);
        long refuseAbove = Math.min(2 * budget, (budget + room) / 2);
        long forgetActiveAbove = Math.min(budget * 5 / 2, refuseAbove + (room - refuseAbove) / 4);
        return new Limits(budget, refuseAbove, Math.max(forgetActiveAbove, refuseAbove + budget / 4));
    }

    /** What new producers may still add in danger. */
    long reserve() {
        return Math.max(forgetActiveAbove - refuseAbove, budget / 8);
    }

    /**
     * What the broker's clients may add within the least idle time without a refusal. That is one
     * budget, or less if older state leaves no room for it.
     *
     * @param settledBytes state that is older than the least idle time
     */
    long allowedInWindow(long settledBytes) {
        return Math.min(budget, Math.max(reserve() / 5, refuseAbove - settledBytes));
    }

    /** The packed entries always keep their budget, however much state there is that cannot go. */
    long forPacked(long limit, long fixedBytes) {
        return Math.max(budget, limit - fixedBytes);
    }

    /** Whether state that cannot go endangers the heap by itself. */
    boolean isTooMuch(long fixedBytes) {
        return fixedBytes >= Math.max(budget, refuseAbove - budget / 2);
    }

    /** Whether that state has grown on, although new producers are refused. */
    boolean isFarTooMuch(long fixedBytes) {
        return isTooMuch(fixedBytes - reserve() / 4);
    }

    /** From here on, the sensors of client quotas endanger the heap. They give way to producers. */
    long forSensors(long producerBytes) {
        return Math.max(budget / 8, Math.min(budget / 2, refuseAbove - producerBytes));
    }

    /** For a heap that is nearly full: a flood is refused from the budget on. */
    Limits withoutRoomAboveBudget() {
        return new Limits(budget, budget, budget);
    }
}
