package io.tollgate.kafka.heap;

/**
 * Counts. It keeps the {@link Usage} up to date where Kafka reports no change, and works out the
 * {@link Thresholds} of each tick.
 */
final class Counter {
    private static final long COUNT_MS = 5_000;
    private static final long COUNT_OVER_BUDGET_MS = 1_000;
    private static final long COUNT_FILLING_HEAP_MS = 500;
    private static final long COUNT_IN_TESTS_MS = 20;

    private final Jvm jvm;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Coordinators coordinators;
    private final Situation situation;

    // Only for the thread that ticks:
    private final HeapPressure pressure = new HeapPressure();
    private final FullHeapLog fullHeap = new FullHeapLog();
    private final SlidingSum recentlyAdded = new SlidingSum();
    private long everAdded;
    private Policy countedWith = Policy.OFF;
    private boolean isHeapFilling;

    Counter(Jvm jvm, Brokers brokers, TrackedLogs logs, Usage usage, Situation situation, Runnable wakeBudget) {
        this.jvm = jvm;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.coordinators = new Coordinators(brokers, logs, usage, wakeBudget);
        this.situation = situation;
    }

    /**
     * Kafka tells the budget when a log's state grows. It does not tell when a transaction ends or
     * a log is emptied. So logs with transactions are counted in each tick. Below the budget, the
     * other logs can wait for the next mark.
     */
    void countLogs(Policy policy) {
        // In mode off, nobody has counted the growth.
        boolean countsAll = !usage.isBelowBudget(policy.limits()) || policy != countedWith;
        countedWith = policy;
        for (TrackedLog log : logs.open()) {
            if (countsAll || log.size().transactionBytes() > 0) {
                log.count();
            }
        }
    }

    /** Sets a mark in each log's {@link IdleClock}, and counts the log. */
    void markLogs(Policy policy, long elapsedMs, long nowMs) {
        for (TrackedLog log : logs.open()) {
            log.observe(elapsedMs, brokers.leaderEpoch(log.state()), jvm.wallMs(), policy.minIdleMs());
            log.endReverifications(nowMs - policy.verificationMs());
        }
    }

    /** Counts the coordinators and reads the collector. The logs must have been counted. */
    Thresholds measure(Policy policy, long nowMs) {
        coordinators.update(policy, nowMs);
        boolean isHeapNearlyFull = readCollector(policy, nowMs);
        long total = usage.everAdded();
        recentlyAdded.add(total - everAdded, nowMs, policy.windowMs());
        everAdded = total;
        long recentBytes = recentlyAdded.get(nowMs, policy.windowMs());
        return new Thresholds(policy, isHeapNearlyFull, recentBytes, usage.firm() - recentBytes);
    }

    /** @return whether the heap is nearly full */
    private boolean readCollector(Policy policy, long nowMs) {
        Jvm.Reading reading = jvm.afterCollection();
        isHeapFilling = HeapPressure.isFilling(reading);
        boolean isNearlyFull = pressure.observe(reading, nowMs);
        if (isNearlyFull && usage.all() < reading.liveBytes() / 2) {
            fullHeap.report(() -> situation.ofFullHeap(policy, reading), nowMs);
        }
        return isNearlyFull;
    }

    /** The milliseconds until the next count. */
    long dueInMs(Policy policy) {
        return policy.isOn() ? Math.min(pauseMs(policy), coordinators.dueInMs(policy, jvm.nowMs())) : COUNT_MS;
    }

    private long pauseMs(Policy policy) {
        if (Packer.hasFixedRoom()) {
            return COUNT_IN_TESTS_MS;
        }
        if (isHeapFilling) {
            return COUNT_FILLING_HEAP_MS;
        }
        return usage.all() > policy.limits().budget() ? COUNT_OVER_BUDGET_MS : COUNT_MS;
    }

    /** A request for a new transactional ID has passed. Any thread may call it. */
    void expectTransactionalId(Policy policy, long bytes) {
        coordinators.expectId(policy, bytes);
    }

    /** The same for a request that may add so many partitions to transactions. */
    void expectPartitions(Policy policy, int count) {
        coordinators.expectPartitions(policy, count);
    }
}
