package io.tollgate.kafka.heap;

import io.tollgate.kafka.seen.OldProducers;

/**
 * The order in which the budget's thread calls the owners. It decides nothing itself. For one
 * thread, which holds no lock.
 */
final class Tick {
    private final Jvm jvm;
    private final CurrentThresholds current;
    private final Counter counter;
    private final Packer packer;
    private final Forgetter forgetter;
    private final Refuser refuser;
    private final Sensors sensors;
    private final Snapshots snapshots;
    private final Removal removal;
    private final StepReporter steps;
    private final OldProducers oldProducers;

    private long markedMs = Long.MIN_VALUE / 2;

    Tick(
            Jvm jvm,
            CurrentThresholds current,
            Counter counter,
            Packer packer,
            Forgetter forgetter,
            Refuser refuser,
            Sensors sensors,
            Snapshots snapshots,
            Removal removal,
            StepReporter steps,
            OldProducers oldProducers) {
        this.jvm = jvm;
        this.current = current;
        this.counter = counter;
        this.packer = packer;
        this.forgetter = forgetter;
        this.refuser = refuser;
        this.sensors = sensors;
        this.snapshots = snapshots;
        this.removal = removal;
        this.steps = steps;
        this.oldProducers = oldProducers;
    }

    /** @return the milliseconds until it is due again */
    long run() {
        Policy policy = current.policy();
        long nowMs = jvm.nowMs();
        counter.countLogs(policy);
        if (policy.isOn()) {
            markIfDue(policy, nowMs);
            Thresholds thresholds = counter.measure(policy, nowMs);
            current.publish(thresholds);
            refuser.checkOpenings(policy);
            packer.tick(thresholds, nowMs);
            forgetter.tick(policy);
        }
        sensors.tick(policy);
        snapshots.tick(policy);
        steps.tick(policy, jvm.nowMs());
        boolean hasBacklog = oldProducers.catchUp();
        return hasBacklog ? 0 : dueInMs(policy);
    }

    /** The work that visits each log and each account, so not in each tick. */
    private void markIfDue(Policy policy, long nowMs) {
        if (nowMs - markedMs < policy.markMs()) {
            return;
        }
        // A JVM that stood still has served no client meanwhile.
        long elapsedMs = Math.min(nowMs - markedMs, 4 * policy.markMs());
        markedMs = nowMs;
        counter.markLogs(policy, elapsedMs, nowMs);
        refuser.sweep(policy, nowMs);
        snapshots.sweep();
        removal.update(nowMs);
        forgetter.removeIdleVerifications(policy);
    }

    private long dueInMs(Policy policy) {
        long toCountMs = counter.dueInMs(policy);
        if (!policy.isOn()) {
            return toCountMs;
        }
        long toMarkMs = markedMs + policy.markMs() - jvm.nowMs();
        return Math.min(Math.min(toCountMs, toMarkMs), sensors.dueInMs(policy));
    }
}
