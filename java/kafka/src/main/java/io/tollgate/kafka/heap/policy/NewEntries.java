package io.tollgate.kafka.heap.policy;

/**
 * The entries that a request adds on this broker.
 *
 * @param blocked how many of them go to blocked log directories
 */
public record NewEntries(int count, int blocked) {
    public static final NewEntries NONE = new NewEntries(0, 0);

    /**
     * The first entry of a transactional producer, as its coordinator sees it. That entry may go to
     * any disk of any broker, so a blocked directory here is no reason to refuse it. A leak that
     * does go there is refused once its entries have brought the heap to the refusal threshold.
     */
    public static final NewEntries AT_COORDINATOR = new NewEntries(1, 0);

    /** Returns how many of these entries a plan's rate limit applies to, if it has one. */
    public int limitedBy(Plan plan) {
        return plan.limitsOnlyBlockedDirectories() ? blocked : count;
    }
}
