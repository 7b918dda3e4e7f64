package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Coordinators;
import io.tollgate.kafka.heap.state.IdleClock;
import io.tollgate.kafka.heap.state.RecentGrowth;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.state.Usage.TickReadings;
import io.tollgate.kafka.heap.steps.HeapDiagnostics;
import io.tollgate.kafka.jvm.Jvm;

/** Keeps the {@link Usage} up to date where Kafka reports no change. For the thread that ticks. */
final class UsageCounter {
    private final Jvm jvm;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Ledger ledger;
    private final Coordinators coordinators;
    private final HeapDiagnostics diagnostics;

    private final HeapPressure pressure = new HeapPressure();
    private final FullHeapLog fullHeap = new FullHeapLog();
    private final RecentGrowth unpacks = new RecentGrowth();
    private Policy countedWith = Policy.OFF;
    private boolean isHeapFilling;

    UsageCounter(
            Jvm jvm,
            Brokers brokers,
            TrackedLogs logs,
            Usage usage,
            Ledger ledger,
            Coordinators coordinators,
            HeapDiagnostics diagnostics) {
        this.jvm = jvm;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.ledger = ledger;
        this.coordinators = coordinators;
        this.diagnostics = diagnostics;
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
            // Mode off sets no marks, which would notice the end of a copy.
            if (!policy.isOn() && log.isCatchingUp()) {
                log.observeSync(brokers, jvm.wallMs());
            }
        }
    }

    /** Sets a mark in each log's {@link IdleClock}, and counts the log. */
    void sampleLogs(Policy policy, long elapsedMs, long nowMs) {
        for (TrackedLog log : logs.open()) {
            log.observeSync(brokers, jvm.wallMs());
            log.observe(elapsedMs, brokers.leaderEpoch(log.state()), jvm.wallMs(), policy.minIdleMs());
            log.verifications().endRequestsBefore(nowMs - policy.verificationMs());
        }
    }

    /** Completes the census. The logs must have been counted. */
    void countOtherState(Plan latest, long nowMs) {
        double failoverFactor = coordinators.update(latest, nowMs);
        long unpacked = usage.unpacks();
        usage.set(new TickReadings(
                unpacked - unpacks.within(Plan.WORKING_SET_WINDOW_MS, unpacked, nowMs),
                ledger.admittedEntryBytes(latest.policy(), nowMs),
                maxReplicas(),
                failoverFactor,
                readCollector(latest.policy(), nowMs),
                ledger.takeHasHeavyTransactionalProducer()));
        diagnostics.observe(latest.policy(), nowMs);
    }

    private int maxReplicas() {
        int max = 1;
        for (TrackedLog log : logs.open()) {
            max = Math.max(max, brokers.replicasIfLeader(log.state()));
        }
        return max;
    }

    /** @return whether the heap is nearly full */
    private boolean readCollector(Policy policy, long nowMs) {
        Jvm.Reading reading = jvm.afterCollection();
        isHeapFilling = HeapPressure.isFilling(reading);
        boolean isNearlyFull = pressure.observe(reading, nowMs);
        if (isNearlyFull && usage.all() < reading.liveBytes() / 2) {
            fullHeap.report(() -> diagnostics.ofFullHeap(policy, reading), nowMs);
        }
        return isNearlyFull;
    }

    /** See {@link HeapPressure#isFilling}. */
    boolean isHeapFilling() {
        return isHeapFilling;
    }

    /** See {@link Coordinators#dueInMs}. */
    long dueInMs(Plan plan) {
        return coordinators.dueInMs(plan, jvm.nowMs());
    }
}
