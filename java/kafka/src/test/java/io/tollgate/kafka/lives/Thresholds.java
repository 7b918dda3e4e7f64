package io.tollgate.kafka.lives;

import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Checks that the agent forgets no sooner than docs/heap.md says: idle producers above one budget,
 * and active ones at step 3. Only open transactions can bring either forward.
 */
final class Thresholds {
    // In budgets:
    private static final double STEP_2 = 2;
    private static final double STEP_3 = 2.5;
    private static final double ALWAYS_KEPT = 1.0 / 8;
    /** Beside open transactions, eviction begins just before refusals, and a plan may lag. */
    private static final double NEARLY = 0.95;

    private static final int OPEN_TRANSACTION_BYTES = 600;
    /** A log's first block and its index. Later ones are shared by enough entries. */
    private static final int FIRST_BLOCK_BYTES = 256;

    private final List<Partition> partitions;
    private final Excuses excuses;

    Thresholds(List<Partition> partitions, Excuses excuses) {
        this.partitions = partitions;
        this.excuses = excuses;
    }

    /** @param packedBytes the most that there were when an entry went in this step */
    void check(long packedBytes, long budgetBytes, boolean wereActive) {
        // Expired entries have to go first, so they justify nothing.
        long livingBytes = sum(one -> one.histories.livingBytes(one.clients.areOdd));
        if (mayForget(Math.min(packedBytes, livingBytes), budgetBytes, wereActive)) {
            return;
        }
        long maxBytes = Math.min(packedBytes, livingBytes + sum(one -> FIRST_BLOCK_BYTES));
        if (!excuses.useIf(mayForget(maxBytes, budgetBytes, wereActive), Excuse.FIRST_BLOCK)) {
            throw new AssertionError("the agent forgets " + (wereActive ? "active" : "idle") + " producers at "
                    + maxBytes + " packed bytes and " + sum(one -> one.histories.maxOpenInStep())
                    + " open transactions, with a budget of " + budgetBytes);
        }
    }

    private boolean mayForget(long packedBytes, long budgetBytes, boolean wereActive) {
        if (packedBytes > (wereActive ? STEP_3 : 1) * budgetBytes) {
            return true;
        }
        if (packedBytes <= ALWAYS_KEPT * budgetBytes) {
            return false;
        }
        double missingBytes = NEARLY * (wereActive ? STEP_3 : STEP_2) * budgetBytes - packedBytes;
        double minOpen = Math.max(1, missingBytes / OPEN_TRANSACTION_BYTES);
        long open = sum(one -> one.histories.maxOpenInStep());
        long withReplay = sum(one -> one.histories.maxOpenWithReplay());
        long atThisTime = sum(one -> one.histories.maxOpenAtThisTime());
        return excuses.useIf(open >= minOpen, Excuse.OPEN_TRANSACTIONS)
                || excuses.useIf(withReplay >= minOpen, Excuse.REPLAYED_TRANSACTIONS)
                || excuses.useIf(atThisTime >= minOpen, Excuse.UNFINISHED_ROUND);
    }

    private long sum(ToLongFunction<Partition> ofEach) {
        return partitions.stream().mapToLong(ofEach).sum();
    }
}
