package io.tollgate.kafka.heap;

/** The budget's thread in simulated time. It ticks only when the budget has asked for that. */
final class FakeTicker implements Ticker {
    private final HeapBudget budget;
    private long dueMs = Long.MIN_VALUE;
    private volatile boolean isWoken;

    FakeTicker(HeapBudget budget) {
        this.budget = budget;
        budget.tickWith(this);
    }

    /** The thread gets a processor. */
    void tickIfDue() {
        if (isWoken || budget.jvm.nowMs() >= dueMs) {
            isWoken = false;
            dueMs = budget.jvm.nowMs() + budget.tick.run();
        }
    }

    @Override
    public void wake() {
        isWoken = true;
    }

    @Override
    public void close() {}
}
