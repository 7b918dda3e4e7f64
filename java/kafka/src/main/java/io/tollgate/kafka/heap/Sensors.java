package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.broker.QuotaSensors.Swept;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.heap.StepReporter.Step;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps the sensors of Kafka's client quotas within their share. Over it, idle ones go sooner than
 * Kafka would let them. The others still throttle their clients, so only {@link Refuser} can limit
 * those.
 */
final class Sensors {
    /** The budget's thread looks at so many at once, and then sees to its other work. */
    private static final int VISITED_IN_TICK = 2_048;
    /** A round ends early at this part of the share, so that the next one is not due at once. */
    private static final double AFTER_ROUND = 0.9;

    private static final long BETWEEN_ROUNDS_MS = 500;

    private final Usage usage;
    private final Jvm jvm;
    private final StepReporter steps;
    private final Runnable wakeBudget;
    private final List<QuotaSensors> watched = new CopyOnWriteArrayList<>();
    private final AtomicLong expired = new AtomicLong();
    /** The budget's thread is woken when the sensors grow beyond this. */
    private volatile long wakeAboveBytes = Long.MAX_VALUE;

    // Only for the thread that ticks:
    private boolean isInRound;
    private long nextRoundMs = Long.MIN_VALUE;

    Sensors(Usage usage, Jvm jvm, StepReporter steps, Runnable wakeBudget) {
        this.usage = usage;
        this.jvm = jvm;
        this.steps = steps;
        this.wakeBudget = wakeBudget;
    }

    void watch(QuotaSensors sensors) {
        try {
            sensors.watch(this::add);
            watched.add(sensors);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            Misfit.CLIENT_SENSORS.report(e);
        }
    }

    void unwatch(QuotaSensors sensors) {
        if (watched.remove(sensors)) {
            sensors.unwatch();
        }
    }

    private void add(long bytes) {
        if (usage.addSensors(bytes) > wakeAboveBytes) {
            wakeAboveBytes = Long.MAX_VALUE;
            wakeBudget.run();
        }
    }

    void tick(Policy policy) {
        long usedBytes = usage.sensors();
        long share = share(policy);
        boolean isOver = policy.isOn() && usedBytes > share;
        wakeAboveBytes = policy.isOn() && !isOver ? share : Long.MAX_VALUE;
        watched.forEach(sensors -> sensors.setOverShare(isOver));
        long removed = expire(policy);
        if (removed > 0 || isOver && !policy.enforces()) {
            steps.needed(Step.EXPIRE_SENSORS, policy, usedBytes, removed, StepReporter.NO_IDLE_TIME, jvm.nowMs());
        }
    }

    private long share(Policy policy) {
        return policy.limits().forSensors(usage.all()) / 2;
    }

    /**
     * Does a part of a round, if one is due or under way.
     *
     * @return how many sensors have gone
     */
    private long expire(Policy policy) {
        long share = share(policy);
        isInRound = policy.enforces()
                && (isInRound
                        ? usage.sensors() > AFTER_ROUND * share
                        : usage.sensors() > share && jvm.nowMs() >= nextRoundMs);
        if (!isInRound) {
            return 0;
        }
        // A round that fails is over.
        isInRound = false;
        nextRoundMs = jvm.nowMs() + BETWEEN_ROUNDS_MS;
        long removed = 0;
        try {
            for (QuotaSensors sensors : watched) {
                Swept swept = sensors.removeIdle(VISITED_IN_TICK, jvm.wallMs());
                removed += swept.removed();
                isInRound |= !swept.endsRound();
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        expired.addAndGet(removed);
        return removed;
    }

    /** The milliseconds until {@link #tick} has work. */
    long dueInMs(Policy policy) {
        if (isInRound) {
            return 0;
        }
        return policy.enforces() && usage.sensors() > share(policy) ? BETWEEN_ROUNDS_MS : Long.MAX_VALUE;
    }

    long expired() {
        return expired.get();
    }
}
