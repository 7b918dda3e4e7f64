package io.tollgate.kafka.keep.plan;

import static io.tollgate.kafka.keep.plan.Tuning.HEADROOM_SPARE_HEAP_RATIO;
import static io.tollgate.kafka.keep.plan.Tuning.MAX_CEILING_FACTOR;
import static io.tollgate.kafka.keep.plan.Tuning.MAX_REFUSAL_FACTOR;
import static io.tollgate.kafka.keep.plan.Tuning.MIN_HEADROOM_RATIO;
import static io.tollgate.kafka.keep.plan.Tuning.REFUSAL_SPARE_HEAP_RATIO;
import static io.tollgate.kafka.keep.plan.Tuning.STARTUP_FREE_HEAP_RATIO;

import io.tollgate.kafka.broker.ObjectSizes;

/**
 * The three sizes of producer state at which the agent acts, in bytes. {@link Plan} explains the
 * policy as a whole.
 *
 * <ol>
 *   <li>Above the <i>budget</i>, entries are packed, and then moved to disk.
 *   <li>When what cannot leave the heap reaches the <i>refusal threshold</i>, clients that add much
 *       state are refused.
 *   <li>Those refusals keep the state below the <i>ceiling</i>. Above it, a log directory fails if
 *       its entries cannot move to disk.
 * </ol>
 *
 * <p>The <i>headroom</i> is the gap between the last two. The <i>available heap</i> is the heap
 * without what Kafka needs in any case.
 */
public record Limits(long budget, long refusalThreshold, long ceiling) {
    static final Limits NONE = new Limits(0, 0, 0);

    /** The heap that one unpacked entry takes in this JVM, in bytes. */
    public static final int ENTRY_BYTES = ObjectSizes.HERE.entry();
    /** The heap that one of Kafka's {@code VerificationStateEntry} objects takes, in bytes. */
    public static final int VERIFICATION_BYTES = ObjectSizes.HERE.verification();

    /**
     * Returns the three thresholds for a heap.
     *
     * @param share the budget, as a fraction of the heap
     * @param reservedBytes the heap that is not available for producer state: the log cleaner's
     *     buffer and the broker's working memory
     */
    public static Limits of(long heapBytes, double share, long reservedBytes) {
        long budget = scale(share, heapBytes);
        long available = Math.max(budget, heapBytes - reservedBytes);
        long refusalThreshold = Math.min(
                scale(MAX_REFUSAL_FACTOR, budget), budget + scale(REFUSAL_SPARE_HEAP_RATIO, available - budget));
        long ceiling = Math.min(
                scale(MAX_CEILING_FACTOR, budget),
                refusalThreshold + scale(HEADROOM_SPARE_HEAP_RATIO, available - refusalThreshold));
        return new Limits(
                budget, refusalThreshold, Math.max(ceiling, refusalThreshold + scale(MIN_HEADROOM_RATIO, budget)));
    }

    /**
     * Returns the thresholds that decide refusals. That is {@code this}, unless the garbage
     * collector reports a nearly full heap. Then it is a stricter copy, whose refusal threshold is
     * the budget.
     */
    Limits forAdmission(UsageSnapshot usage) {
        return usage.isHeapNearlyFull() ? of(budget, 1, 0) : this;
    }

    /**
     * Returns the refusal threshold, lowered if necessary so that a quarter of the heap stays free.
     * During startup, entries stay unpacked only while producer state is below that size.
     *
     * @param reservedBytes the heap that is not available for producer state
     */
    long maxUnpackedAtStartup(long heapBytes, long reservedBytes) {
        return Math.min(refusalThreshold, heapBytes - reservedBytes - scale(STARTUP_FREE_HEAP_RATIO, heapBytes));
    }

    long headroom() {
        return ceiling - refusalThreshold;
    }

    static long scale(double factor, long bytes) {
        return (long) (factor * bytes);
    }
}
