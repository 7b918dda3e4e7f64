package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.ForcedPacking;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.UsageSnapshot;

/**
 * Keeps the current {@link Plan}, which says what to pack, move to disk and refuse. There is one
 * plan for logs that are loading, and one for open logs ({@link Phase}).
 *
 * <p>The background thread renews the plans in each pass. Between two passes, any thread renews
 * them when it finds that producer state has changed by more than {@link Plan#replanBytes}. That
 * thread also wakes the background thread if there is work.
 *
 * <p>This class takes no other lock while it holds its own.
 */
public final class Planner {
    private final Jvm jvm;
    private final Usage usage;
    private final Parts parts;
    private final Runnable wakeBackgroundThread;

    @GuardedBy("this")
    private Settings settings;

    @GuardedBy("this")
    private boolean isStarting = true;

    @GuardedBy("this")
    private volatile Conditions conditions;

    @GuardedBy("this")
    private volatile Plan running;

    @GuardedBy("this")
    private volatile Plan loading;

    /** Creates a planner whose plans do nothing until it gets a broker's settings. */
    public Planner(Jvm jvm, Usage usage, Parts parts, Runnable wakeBackgroundThread) {
        this.jvm = jvm;
        this.usage = usage;
        this.parts = parts;
        this.wakeBackgroundThread = wakeBackgroundThread;
        use(
                Settings.DEFAULTS,
                Conditions.of(Settings.DEFAULTS, parts, false, false).withoutGuard());
    }

    /**
     * Applies the settings of a broker whose Kafka version supports packing. The plans change at
     * once.
     */
    public synchronized void guard(Settings next) {
        use(next, Conditions.of(next, parts, true, conditions.hasPacked()));
    }

    /**
     * Applies the settings of a broker on which the agent is switched off. Nothing is then packed
     * or refused, except to fit the entries of an earlier run into the heap at startup.
     */
    public synchronized void standBy(Settings next) {
        use(
                next,
                Conditions.of(next, parts, conditions.fits(), conditions.hasPacked())
                        .withoutGuard());
    }

    /**
     * Notes that the disks have held packed entries, and so may hold more entries than fit into the
     * heap. The plan for loading logs then packs and moves them, even if the settings have switched
     * that off. Call it only if this Kafka version supports packing.
     */
    public synchronized void foundPacked() {
        use(settings, conditions.withPackedDisks());
    }

    /**
     * Sets whether a broker is still starting, so that its dynamic configs may be missing.
     * Meanwhile a small heap packs earlier.
     */
    public synchronized void setStarting(boolean next) {
        if (next != isStarting) {
            isStarting = next;
            use(settings, conditions);
        }
    }

    private void use(Settings nextSettings, Conditions nextConditions) {
        settings = nextSettings;
        plan(policyOf(nextConditions, Phase.RUNNING), policyOf(nextConditions, Phase.LOADING));
        // Publish the conditions last, so that a thread that sees packed disks also sees the plan
        // for them.
        conditions = nextConditions;
    }

    private Policy policyOf(Conditions given, Phase phase) {
        Policy policy = Policy.of(settings, given, phase, jvm.heapBytes(), jvm.workingBytes(), jvm.windowMs());
        if (phase == Phase.RUNNING && !isStarting) {
            return policy;
        }
        return policy.duringStartup(jvm.heapBytes(), jvm.workingBytes());
    }

    private void plan(Policy ofRunning, Policy ofLoading) {
        UsageSnapshot snapshot = usage.snapshot();
        running = ForcedPacking.override(Plan.of(ofRunning, snapshot));
        loading = ofLoading.equals(ofRunning) ? running : ForcedPacking.override(Plan.of(ofLoading, snapshot));
    }

    public Conditions conditions() {
        return conditions;
    }

    /** Computes new plans from the current usage, and returns the plan for open logs. */
    public synchronized Plan renew() {
        plan(running.policy(), loading.policy());
        return running;
    }

    /** Renews the plans if the usage has changed enough. Call it after adding state. */
    public void check() {
        current();
    }

    /** Returns the plan for this phase, after renewing it if the usage has changed enough. */
    public Plan current(Phase phase) {
        Plan latest = latest(phase);
        if (latest.policy().isOn() && usage.hasMoved(latest.usage(), latest.replanBytes()) && renew().hasWork()) {
            wakeBackgroundThread.run();
        }
        return latest(phase);
    }

    /**
     * Returns the plan for this phase without renewing it. This method takes no lock and allocates
     * nothing.
     */
    public Plan latest(Phase phase) {
        return phase == Phase.LOADING ? loading : running;
    }

    /**
     * Returns the plan that the gauge and the forecast report, for the usage at this moment. It
     * leaves out the idle verifications, which are removed before they could bring a refusal. While
     * the broker does refuse, it leaves out nothing.
     */
    public Plan outlook() {
        Plan plan = Plan.of(policy(), usage.snapshot());
        long idleBytes = usage.idleVerificationBytes();
        if (idleBytes == 0 || !plan.kindsLimitedForHeap().isEmpty()) {
            return plan;
        }
        return Plan.of(plan.policy(), plan.usage().withoutTransactions(idleBytes));
    }

    // The methods below are shorthands for the phase of open logs.

    public Plan current() {
        return current(Phase.RUNNING);
    }

    public Plan latest() {
        return running;
    }

    public Policy policy() {
        return running.policy();
    }
}
