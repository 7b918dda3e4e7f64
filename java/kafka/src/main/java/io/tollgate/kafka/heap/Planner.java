package io.tollgate.kafka.heap;

/**
 * Keeps the {@link Plan} in force. Each tick makes a new one. Between two ticks, so does the thread
 * that first sees the state a step away from the plan's census, and it wakes the budget's thread if
 * there is work. This class takes no other lock while it holds its own.
 */
final class Planner {
    private final Usage usage;
    private final Runnable wakeBudget;

    private volatile Plan plan;
    /** See {@link Policy#forLoads}. */
    private volatile Policy ofLoads = Policy.OFF;

    Planner(Usage usage, Runnable wakeBudget) {
        this.usage = usage;
        this.wakeBudget = wakeBudget;
        this.plan = Plan.of(Policy.OFF, usage.census());
    }

    /** New settings hold at once, before the next tick. */
    synchronized void use(Policy policy) {
        plan = Plan.of(policy, usage.census());
    }

    void useForLoads(Policy policy) {
        ofLoads = policy;
    }

    synchronized Plan renew() {
        use(plan.policy());
        return plan;
    }

    /** Call it when the state has changed. */
    void check() {
        Plan latest = plan;
        if (latest.policy().isOn() && usage.hasMoved(latest.census(), latest.stepBytes()) && renew().hasWork()) {
            wakeBudget.run();
        }
    }

    /** A plan that fits the state as it is now. */
    Plan current() {
        check();
        return plan;
    }

    /** Takes no lock and allocates nothing. */
    Plan latest() {
        return plan;
    }

    Policy policy() {
        return plan.policy();
    }

    /** @param hasPacked whether the broker has packed before */
    Plan forLoad(boolean hasPacked) {
        return hasPacked && !policy().enforces() ? Plan.of(ofLoads, usage.census()) : current();
    }
}
