package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.policy.UsageSnapshot;
import io.tollgate.kafka.jvm.Jvm;
import java.util.function.UnaryOperator;

/**
 * Keeps the {@link Conditions} of this JVM, and the {@link Plan} that follows from them for each
 * {@link Phase}. Each tick makes new plans. Between two ticks, so does the thread that first sees
 * the state a step away from their census, and it wakes the budget's thread if there is work. This
 * class takes no other lock while it holds its own.
 */
public final class Planner {
    private final Jvm jvm;
    private final Usage usage;
    private final Parts parts;
    private final UnaryOperator<Plan> override;
    private final Runnable wakeBackgroundThread;

    // They change only under this object's monitor.
    private Settings settings;
    private boolean isStarting = true;
    private volatile Conditions conditions;
    private volatile Plan running;
    private volatile Plan loading;

    /** @param override may replace each new plan */
    public Planner(Jvm jvm, Usage usage, Parts parts, UnaryOperator<Plan> override, Runnable wakeBackgroundThread) {
        this.jvm = jvm;
        this.usage = usage;
        this.parts = parts;
        this.override = override;
        this.wakeBackgroundThread = wakeBackgroundThread;
        use(
                Settings.DEFAULTS,
                Conditions.of(Settings.DEFAULTS, parts, false, false).withoutGuard());
    }

    /** The settings of a broker that packing fits. They hold at once, before the next tick. */
    public synchronized void guard(Settings next) {
        use(next, Conditions.of(next, parts, true, conditions.hasPacked()));
    }

    /** Those of a broker without a budget. Its logs may have packed entries all the same. */
    public synchronized void standBy(Settings next) {
        use(
                next,
                Conditions.of(next, parts, conditions.fits(), conditions.hasPacked())
                        .withoutGuard());
    }

    /** Call it only if packing fits this Kafka. */
    public synchronized void foundPacked() {
        use(settings, conditions.withPackedDisks());
    }

    /** See {@link Brokers#isStarting}. */
    public synchronized void setStarting(boolean next) {
        if (next != isStarting) {
            isStarting = next;
            use(settings, conditions);
        }
    }

    public synchronized boolean isStarting() {
        return isStarting;
    }

    private void use(Settings nextSettings, Conditions nextConditions) {
        settings = nextSettings;
        plan(policyOf(nextConditions, Phase.RUNNING), policyOf(nextConditions, Phase.LOADING));
        // Last, so that a thread that finds the disks packed also finds the plan for that.
        conditions = nextConditions;
    }

    private Policy policyOf(Conditions given, Phase phase) {
        Policy policy = Policy.of(settings, given, phase, jvm.heapBytes(), jvm.workingBytes());
        if (phase == Phase.RUNNING && !isStarting) {
            return policy;
        }
        return policy.duringStartup(settings, jvm.heapBytes(), jvm.workingBytes());
    }

    private void plan(Policy ofRunning, Policy ofLoading) {
        UsageSnapshot snapshot = usage.snapshot();
        running = override.apply(Plan.of(ofRunning, snapshot));
        loading = ofLoading.equals(ofRunning) ? running : override.apply(Plan.of(ofLoading, snapshot));
    }

    public Conditions conditions() {
        return conditions;
    }

    /** @return the plan for open logs */
    public synchronized Plan renew() {
        plan(running.policy(), loading.policy());
        return running;
    }

    /** Call it when the state has changed. */
    public void check() {
        current();
    }

    /** A plan that fits the state as it is now. */
    public Plan current(Phase phase) {
        Plan latest = latest(phase);
        if (latest.policy().isOn() && usage.hasMoved(latest.usage(), latest.replanBytes()) && renew().hasWork()) {
            wakeBackgroundThread.run();
        }
        return latest(phase);
    }

    /** Takes no lock and allocates nothing. */
    public Plan latest(Phase phase) {
        return phase == Phase.LOADING ? loading : running;
    }

    // The same for open logs:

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
