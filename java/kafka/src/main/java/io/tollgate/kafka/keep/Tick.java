package io.tollgate.kafka.keep;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.disk.Storage;
import io.tollgate.kafka.keep.load.CleanerBuffer;
import io.tollgate.kafka.keep.pack.HeapSteps;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;

/**
 * One pass of the background thread, called a <i>tick</i>: it measures producer state, decides what
 * to do about it (the {@link Plan}), packs, and moves entries to disk. Only the background thread
 * uses this class, and it holds no lock between those actions.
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
    private final KeepListener listener;
    private final UsageCounter counter;
    private final HeapSteps steps;
    private final Storage storage;
    private final CleanerBuffer cleanerBuffer;

    private long sampledMs = Long.MIN_VALUE / 2;

    Tick(HeapState heap, KeepListener listener, HeapSteps steps, Storage storage, CleanerBuffer cleanerBuffer) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.listener = listener;
        this.counter = new UsageCounter(heap, listener, storage.space());
        this.steps = steps;
        this.storage = storage;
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
        steps.ids().recount();
        boolean hasIdsLeft = false;
        if (policy.isOn()) {
            counter.countOtherState(planner.latest(), nowMs);
            hasIdsLeft = steps.ids().tick(policy);
            sampleIfDue(planner.renew(), nowMs);
            steps.packer().tick(planner.current());
            // The newly packed entries lower the limit on unpacked ones, so more packing may be
            // due. That must not wait for the next tick, because moving entries can take long.
            steps.packer().tick(planner.current());
            steps.merger().tick(policy);
            storage.mover().tick(planner.current());
        }
        counter.countDisks(jvm.nowMs());
        Plan plan = planner.renew();
        steps.sensors().tick(plan);
        storage.tick(policy);
        boolean hasBacklog = listener.ticked(policy);
        return hasBacklog || hasIdsLeft || steps.sensors().isInRound() ? 0 : dueInMs(plan);
    }

    /**
     * Samples each log's end offset, which tells how long its entries have been idle. It also
     * removes idle verifications. This method takes each log's lock, so it works only once per
     * {@link Policy#sampleIntervalMs}.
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
        storage.snapshots().sweep();
        listener.sampled(plan, nowMs);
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
