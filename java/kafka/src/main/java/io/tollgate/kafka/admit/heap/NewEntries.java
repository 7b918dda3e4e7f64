package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.keep.plan.Plan;

/**
 * The entries that a request adds on this broker.
 *
 * @param blocked how many of them go to blocked log directories
 */
public record NewEntries(int count, int blocked) {
    public static final NewEntries NONE = new NewEntries(0, 0);

    /** Returns how many of these entries a plan's rate limit applies to, if it has one. */
    public int limitedBy(Plan plan) {
        return plan.limitsOnlyBlockedDirectories() ? blocked : count;
    }
}
