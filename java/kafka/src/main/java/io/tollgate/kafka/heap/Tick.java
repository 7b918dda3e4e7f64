package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.snapshot.Dependence;
import io.tollgate.kafka.heap.snapshot.Mover;
import io.tollgate.kafka.heap.snapshot.RemovalEstimate;
import io.tollgate.kafka.heap.snapshot.Snapshots;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.steps.Forecaster;
import io.tollgate.kafka.heap.steps.Merger;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.Sensors;
import io.tollgate.kafka.heap.steps.StepReporter;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.seen.OldProducers;

/**
 * One pass of the background thread, called a <i>tick</i>: it measures producer state, decides what
 * to do about it (the {@link Plan}), packs, moves entries to disk and reports. Only the background
 * thread uses this class, and it holds no lock between those actions.
 */
final class Tick {
    /** The longest pause between two ticks, in milliseconds. */
    static final long CALM_MS = 5_000;
    /**
     * The longest pause between two ticks on a busy broker, in milliseconds. {@link #dueInMs} says
     * what counts as busy.
     */
    static final long BUSY_MS = 500;

    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final UsageCounter counter;
    private final Packer packer;
    private final IdPacker ids;
    private final Merger merger;
    private final Mover mover;
    private final Refuser refuser;
    private final Sensors sensors;
    private final Snapshots snapshots;
    private final RemovalEstimate removal;
    private final Dependence dependence;
    private final StepReporter steps;
    private final Forecaster forecaster;
    private final OldProducers oldProducers;
    private final CleanerBuffer cleanerBuffer;

    private long sampledMs = Long.MIN_VALUE / 2;

    Tick(
            HeapState heap,
            UsageCounter counter,
            Packer packer,
            IdPacker ids,
            Merger merger,
            Mover mover,
            Refuser refuser,
            Sensors sensors,
            Snapshots snapshots,
            RemovalEstimate removal,
            Dependence dependence,
            StepReporter steps,
            Forecaster forecaster,
            OldProducers oldProducers,
            CleanerBuffer cleanerBuffer) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.counter = counter;
        this.packer = packer;
        this.ids = ids;
        this.merger = merger;
        this.mover = mover;
        this.refuser = refuser;
        this.sensors = sensors;
        this.snapshots = snapshots;
        this.removal = removal;
        this.dependence = dependence;
        this.steps = steps;
        this.forecaster = forecaster;
        this.oldProducers = oldProducers;
        this.cleanerBuffer = cleanerBuffer;
    }

    /** Runs one tick, and returns the milliseconds until the next is due. */
    long run() {
        boolean isStarting = brokers.isStarting();
        planner.setStarting(isStarting);
        if (!isStarting) {
            cleanerBuffer.unpin();
        }
        Policy policy = planner.policy();
        long nowMs = jvm.nowMs();
        counter.countLogs(policy);
        ids.recount();
        boolean hasIdsLeft = false;
        if (policy.isOn()) {
            counter.countOtherState(planner.latest(), nowMs);
            hasIdsLeft = ids.tick(policy);
            sampleIfDue(planner.renew(), nowMs);
            packer.tick(planner.current());
            // The newly packed entries lower the limit on unpacked ones, so more packing may be
            // due. That must not wait for the next tick, because moving entries can take long.
            packer.tick(planner.current());
            merger.tick(policy);
            mover.tick(planner.current());
        }
        counter.countDisks(jvm.nowMs());
        Plan plan = planner.renew();
        sensors.tick(plan);
        snapshots.tick(policy);
        dependence.update();
        steps.tick(policy, jvm.nowMs());
        forecaster.tick(planner.outlook(), jvm.nowMs());
        boolean hasBacklog = oldProducers.catchUp();
        return hasBacklog || hasIdsLeft || sensors.isInRound() ? 0 : dueInMs(plan);
    }

    /**
     * Samples each log's end offset, which tells how long its entries have been idle. It also
     * removes outdated bookkeeping about clients and logs. This method takes each log's lock, so it
     * works only once per {@link Policy#sampleIntervalMs}.
     */
    private void sampleIfDue(Plan plan, long nowMs) {
        Policy policy = plan.policy();
        if (nowMs - sampledMs < policy.sampleIntervalMs()) {
            return;
        }
        // If the JVM was paused, it has served no client, so cap the time that counts as idle.
        long elapsedMs = Math.min(nowMs - sampledMs, 4 * policy.sampleIntervalMs());
        sampledMs = nowMs;
        counter.sampleLogs(policy, elapsedMs, nowMs);
        refuser.sweep(plan, nowMs);
        snapshots.sweep();
        removal.update(nowMs);
        counter.removeIdleVerifications(plan);
    }

    private long dueInMs(Plan plan) {
        Policy policy = plan.policy();
        if (!policy.isOn()) {
            return CALM_MS;
        }
        boolean isBusy = plan.isOverBudget() || plan.hasWork() || counter.isHeapFilling() || brokers.isStarting();
        long toSampleMs = sampledMs + policy.sampleIntervalMs() - jvm.nowMs();
        return Math.min(isBusy ? BUSY_MS : CALM_MS, Math.min(toSampleMs, counter.dueInMs(plan)));
    }
}
