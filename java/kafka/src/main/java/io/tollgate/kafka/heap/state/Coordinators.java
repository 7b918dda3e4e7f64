package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.broker.Coordinator.Count;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Misfit;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.heap.policy.Plan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts what the transaction coordinators keep. Clients choose names and partitions, so no sample
 * can be trusted, and each ID is measured. That takes time, so a pause follows. The pause is short
 * if there is news: the state may have changed by a step of the {@link Plan}.
 */
public final class Coordinators {
    /** With this pause, the measurements take about a thousandth of a core. */
    private static final int IDS_PER_PAUSE_MS = 10;
    /** The same with news: about a tenth of a core. */
    private static final int IDS_PER_SHORT_PAUSE_MS = 1_000;

    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Runnable wakeBackgroundThread;
    private final Parts parts;
    /** What requests may have added since the latest measurement. */
    private final AtomicLong announcedBytes = new AtomicLong();

    // Only for the thread that ticks:
    private long ids;
    private long measuredIds;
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

    /** A request for a new transactional ID has passed. Any thread may call it. */
    public void expectId(Plan plan, long bytes) {
        usage.addTransactionalId(bytes);
        announce(plan, bytes);
    }

    /** The same for partitions. Kafka has not checked their request yet, so they do not count. */
    public void expectPartitions(Plan plan, int count) {
        announce(plan, (long) count * ObjectSizes.HERE.partition());
    }

    private void announce(Plan plan, long bytes) {
        long before = announcedBytes.getAndAdd(bytes);
        // Only once. Then the budget's thread knows, and asks when the measurement is due.
        if (before <= plan.replanBytes() && before + bytes > plan.replanBytes()) {
            wakeBackgroundThread.run();
        }
    }

    /**
     * Nothing counts if this Kafka keeps it in an unknown way. The rest of the budget works.
     *
     * @return by which factor the state would grow in a takeover
     */
    public double update(Plan plan, long nowMs) {
        List<Coordinator> all = hasFailed ? List.of() : brokers.coordinators();
        try {
            Count count = new Count(0, 0);
            for (Coordinator one : all) {
                count = count.and(one.count());
            }
            ids = count.ids();
            if (dueInMs(plan, nowMs) == 0 || nowMs - measuredMs >= ids / IDS_PER_PAUSE_MS) {
                measure(all, plan.policy().allows(Capability.PACK) && plan.isOverBudget());
                measuredIds = ids;
                measuredMs = nowMs;
                // Of the same moment, or a leader move would seem to double the state.
                measuredFactor = ids == 0 ? 1 : failoverFactor(count.partitions());
            }
            return measuredFactor;
        } catch (ReflectiveOperationException | ClassCastException e) {
            hasFailed = true;
            parts.report(Misfit.TRANSACTIONAL_IDS_IN_BUDGET, e);
            return 1;
        }
    }

    /** The milliseconds until news leads to a measurement. */
    public long dueInMs(Plan plan, long nowMs) {
        long changedBytes = announcedBytes.get() + Math.abs(ids - measuredIds) * ObjectSizes.HERE.transactionalId();
        if (changedBytes <= plan.replanBytes()) {
            return Long.MAX_VALUE;
        }
        return Math.max(0, measuredMs + ids / IDS_PER_SHORT_PAUSE_MS - nowMs);
    }

    private void measure(List<Coordinator> all, boolean freesTables) throws ReflectiveOperationException {
        announcedBytes.set(0);
        Bytes bytes = new Bytes(0, 0);
        for (Coordinator one : all) {
            bytes = bytes.and(one.measure(freesTables));
        }
        usage.setCoordinator(bytes);
    }

    /**
     * A follower keeps no IDs, but it loads them all when it becomes the leader. A broker or a rack
     * that fails takes one replica of each partition, so only the second replica takes over. IDs
     * spread evenly, so each such partition is taken to have as many as those that are led here.
     *
     * <p>That holds only if all coordinators refuse at the same size of a partition. So each leaves
     * room for the broker that may get most partitions, even if that is another one.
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

    /** The most partitions that have the same broker as their first or second replica. */
    private static int maxOnOneBroker(List<List<Integer>> assignments) {
        Map<Integer, Integer> byBroker = new HashMap<>();
        for (List<Integer> replicas : assignments) {
            replicas.stream().limit(2).forEach(broker -> byBroker.merge(broker, 1, Integer::sum));
        }
        return byBroker.values().stream().reduce(0, Math::max);
    }
}
