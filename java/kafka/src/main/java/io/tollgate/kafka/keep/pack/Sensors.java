package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.broker.QuotaSensors;
import io.tollgate.kafka.broker.QuotaSensors.Swept;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.Usage;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the <i>sensors</i>: the metrics that Kafka keeps for each client that has a quota.
 *
 * <p>Above their limit in the {@link Plan}, it removes idle sensors sooner than Kafka would. Active
 * sensors still throttle their clients, so they stay. A <i>round</i> visits all sensors once,
 * spread over several passes (<i>ticks</i>) of the background thread.
 */
public final class Sensors {
    /**
     * The maximum number of sensors that one tick visits, so that the background thread's other
     * work does not wait long.
     */
    private static final int MAX_VISITED_PER_TICK = 2_048;

    /**
     * The minimum pause between two rounds, in milliseconds. Without it, a round that frees too
     * little would be repeated at once.
     */
    private static final long ROUND_PAUSE_MS = 500;

    private final Usage usage;
    private final Jvm jvm;
    private final KeepListener listener;
    private final Planner planner;
    private final Parts parts;
    private final List<QuotaSensors> watched = new CopyOnWriteArrayList<>();
    private final AtomicLong expired = new AtomicLong();

    // Only the background thread uses these fields.
    private boolean isInRound;
    private long nextRoundMs = Long.MIN_VALUE;

    public Sensors(HeapState heap, KeepListener listener) {
        this.usage = heap.usage();
        this.jvm = heap.jvm();
        this.listener = listener;
        this.planner = heap.planner();
        this.parts = heap.parts();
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
        // Reset the flag first, so that an exception ends the round.
        isInRound = false;
        long removed = isDue && policy.allows(Capability.PACK) ? continueRound() : 0;
        if (removed > 0 || isOver && !policy.allows(Capability.PACK)) {
            listener.removedSensors(policy, usedBytes, removed);
        }
    }

    /** Visits the round's next sensors, and returns how many of them it has removed. */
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

    /** Whether a round is unfinished. If so, the next tick is due at once. */
    public boolean isInRound() {
        return isInRound;
    }

    public long expired() {
        return expired.get();
    }
}
