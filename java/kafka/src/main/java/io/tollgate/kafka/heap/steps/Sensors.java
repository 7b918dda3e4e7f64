package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.broker.QuotaSensors.Swept;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.StepReporter.Step;
import io.tollgate.kafka.jvm.Jvm;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the sensors of Kafka's client quotas. Beyond their room in the {@link Plan}, it removes
 * idle ones sooner than Kafka would. The others still throttle their clients, so they stay.
 */
public final class Sensors {
    /** The budget's thread looks at so many at once, and then sees to its other work. */
    private static final int MAX_VISITED_PER_TICK = 2_048;

    /** A round that frees too little is not repeated at once. */
    private static final long ROUND_PAUSE_MS = 500;

    private final Usage usage;
    private final Jvm jvm;
    private final StepReporter steps;
    private final Planner planner;
    private final Parts parts;
    private final List<QuotaSensors> watched = new CopyOnWriteArrayList<>();
    private final AtomicLong expired = new AtomicLong();

    // Only for the thread that ticks:
    private boolean isInRound;
    private long nextRoundMs = Long.MIN_VALUE;

    public Sensors(Usage usage, Jvm jvm, StepReporter steps, Planner planner, Parts parts) {
        this.usage = usage;
        this.jvm = jvm;
        this.steps = steps;
        this.planner = planner;
        this.parts = parts;
    }

    public void watch(QuotaSensors sensors) {
        try {
            sensors.watch(this::add);
            watched.add(sensors);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            parts.report(Misfit.CLIENT_SENSORS, e);
        }
    }

    public void unwatch(QuotaSensors sensors) {
        if (watched.remove(sensors)) {
            sensors.unwatch();
        }
    }

    private void add(long bytes) {
        usage.add(Kind.SENSORS, bytes);
        planner.check();
    }

    public void tick(Plan plan) {
        Policy policy = plan.policy();
        long usedBytes = usage.current(Kind.SENSORS);
        boolean isOver = policy.isOn() && usedBytes > plan.sensorLimit().bytes();
        watched.forEach(sensors -> sensors.setOverShare(isOver));

        boolean isDue = isInRound ? usedBytes > plan.sensorLimit().target() : isOver && jvm.nowMs() >= nextRoundMs;
        // A round that fails is over.
        isInRound = false;
        long removed = isDue && policy.allows(Capability.PACK) ? continueRound() : 0;
        if (removed > 0 || isOver && !policy.allows(Capability.PACK)) {
            steps.needed(Step.EXPIRE_SENSORS, policy, usedBytes, removed, jvm.nowMs());
        }
    }

    /** @return how many sensors have gone */
    private long continueRound() {
        nextRoundMs = jvm.nowMs() + ROUND_PAUSE_MS;
        long removed = 0;
        try {
            for (QuotaSensors sensors : watched) {
                Swept swept = sensors.removeIdle(MAX_VISITED_PER_TICK, jvm.wallMs());
                removed += swept.removed();
                isInRound |= !swept.endsRound();
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        expired.addAndGet(removed);
        return removed;
    }

    /** If so, the next tick is due at once. */
    public boolean isInRound() {
        return isInRound;
    }

    public long expired() {
        return expired.get();
    }
}
