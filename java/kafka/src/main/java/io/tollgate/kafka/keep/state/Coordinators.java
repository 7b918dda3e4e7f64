package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.broker.Coordinator.Count;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.keep.plan.Plan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the heap that the transaction coordinators take for transactional IDs and open
 * transactions.
 *
 * <p>A <i>measurement</i> visits every unpacked ID, because clients decide how large each one
 * is. That takes time, so the pause between two measurements grows with the number of IDs. There is
 * a normal pause, and a short one for when the state is changing quickly.
 */
public final class Coordinators {
    /**
     * The divisor for the normal pause between two measurements: {@code pauseMs = ids / 10}. The
     * measurements then take about a thousandth of a core.
     */
    private static final int IDS_PER_PAUSE_MS = 10;
    /**
     * The divisor for the short pause between two measurements: {@code pauseMs = ids / 1000}. The
     * measurements then take about a tenth of a core.
     */
    private static final int IDS_PER_SHORT_PAUSE_MS = 1_000;

    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Runnable wakeBackgroundThread;
    private final Parts parts;
    /** The bytes that admitted requests may have added since the latest measurement. */
    private final AtomicLong announcedBytes = new AtomicLong();

    // Only the background thread uses these fields.
    private long ids;
    private long measuredIds;
    private int measuredPartitions;
    private long measuredMs = Long.MIN_VALUE / 2;
    private double measuredFactor = 1;
    private boolean hasFailed;

    public Coordinators(Brokers brokers, TrackedLogs logs, Usage usage, Runnable wakeBackgroundThread, Parts parts) {
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.wakeBackgroundThread = wakeBackgroundThread;
        this.parts = parts;
    }

    /**
     * Counts the bytes of a new transactional ID whose request was admitted. Any thread may call
     * it.
     */
    public void expectId(Plan plan, long bytes) {
        usage.addTransactionalId(bytes);
        announce(plan, bytes);
    }

    /**
     * Notes that an admitted request may add this many partitions to transactions. They are not
     * added to the usage, because Kafka may still reject the request. But they can shorten the
     * pause.
     */
    public void expectPartitions(Plan plan, int count) {
        announce(plan, (long) count * ObjectSizes.HERE.partition());
    }

    private void announce(Plan plan, long bytes) {
        long before = announcedBytes.getAndAdd(bytes);
        // Wake the background thread only once. After that, it asks when the measurement is due.
        if (before <= plan.replanBytes() && before + bytes > plan.replanBytes()) {
            wakeBackgroundThread.run();
        }
    }

    /**
     * Measures the coordinators' state if that is due. If this Kafka version keeps that state in an
     * unknown form, it counts as zero, and the rest of the budget still works.
     *
     * @return the factor by which that state would grow if other coordinators failed
     */
    public double update(Plan plan, long nowMs) {
        List<Coordinator> all = hasFailed ? List.of() : brokers.coordinators();
        try {
            Count count = new Count(0, 0);
            for (Coordinator one : all) {
                count = count.and(one.count());
            }
            ids = count.ids();
            // The usage has the IDs of a partition from the start of its load.
            int led = Math.max(count.partitions(), usage.idMaps());
            if (led != measuredPartitions
                    || dueInMs(plan, nowMs) == 0
                    || nowMs - measuredMs >= ids / IDS_PER_PAUSE_MS) {
                measure(all, plan.policy().allows(Capability.PACK) && plan.isOverBudget());
                measuredIds = ids;
                measuredPartitions = led;
                measuredMs = nowMs;
                // Compute the factor together with the bytes. Otherwise a leader change would seem
                // to double the state.
                measuredFactor = ids + usage.ids().packed() == 0 ? 1 : failoverFactor(led);
            }
            return measuredFactor;
        } catch (ReflectiveOperationException | ClassCastException e) {
            hasFailed = true;
            parts.report(Misfit.TRANSACTIONAL_IDS_IN_BUDGET, e);
            return 1;
        }
    }

    /**
     * Returns the milliseconds until the short pause ends, or {@link Long#MAX_VALUE} if the state
     * has changed too little for an early measurement.
     */
    public long dueInMs(Plan plan, long nowMs) {
        long changedBytes = announcedBytes.get() + Math.abs(ids - measuredIds) * ObjectSizes.HERE.transactionalId();
        if (changedBytes <= plan.replanBytes()) {
            return Long.MAX_VALUE;
        }
        return Math.max(0, measuredMs + ids / IDS_PER_SHORT_PAUSE_MS - nowMs);
    }

    private void measure(List<Coordinator> all, boolean freesTables) throws ReflectiveOperationException {
        announcedBytes.set(0);
        Bytes bytes = new Bytes(0, 0, 0);
        for (Coordinator one : all) {
            bytes = bytes.and(one.measure(freesTables));
        }
        usage.setCoordinator(bytes);
    }

    /**
     * Returns the factor by which the coordinator's state could grow if a broker or a rack failed:
     * {@code most partitions that any broker could then lead / led}. Transactional IDs spread
     * evenly over the partitions of {@code __transaction_state}.
     *
     * <p>A failure takes away one replica of a partition, so a broker could lead each partition of
     * which it is the first or second replica.
     *
     * <p>The numerator is the maximum over all brokers, because any of them may have to load this
     * coordinator's partitions.
     *
     * @param led the number of those partitions that this broker leads now
     */
    private double failoverFactor(int led) {
        long here = logs.open().stream()
                .filter(log -> log.state().topic().equals(Coordinator.TOPIC) && brokers.mayLead(log.state()))
                .mapToInt(log -> log.state().partition())
                .distinct()
                .count();
        long max = Math.max(here, maxOnOneBroker(brokers.coordinatorReplicas()));
        return Math.max(1, (double) max / Math.max(1, led));
    }

    /**
     * Returns the largest number of partitions for which the same broker is the first or second
     * replica.
     */
    private static int maxOnOneBroker(List<List<Integer>> assignments) {
        Map<Integer, Integer> byBroker = new HashMap<>();
        for (List<Integer> replicas : assignments) {
            replicas.stream().limit(2).forEach(broker -> byBroker.merge(broker, 1, Integer::sum));
        }
        return byBroker.values().stream().reduce(0, Math::max);
    }
}
