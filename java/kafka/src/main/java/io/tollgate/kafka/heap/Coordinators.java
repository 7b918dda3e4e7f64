package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.broker.Coordinator.Count;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Misfit;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts what the transaction coordinators keep. Clients choose names and partitions, so no sample
 * can be trusted, and each ID is measured. Between two measurements, the requests tell what they
 * may have added.
 *
 * <p>A request may name partitions that Kafka never adds. If a measurement shows such a false
 * alarm, the next alarm has to wait a little. Meanwhile the named partitions count as added.
 */
final class Coordinators {
    /** With this pause, the measurements take about a thousandth of a core. */
    private static final int IDS_FOR_A_MS_OF_PAUSE = 10;
    /** The same after a false alarm: about a tenth of a core. */
    private static final int IDS_FOR_A_MS_AFTER_FALSE_ALARM = 1_000;
    /** A measurement is due at once when the IDs or the budget have changed by this part. */
    private static final int CHANGE_DIVISOR = 32;
    /** Partitions that were not measured count for at most this part of the budget. */
    private static final int MOST_ANNOUNCED_DIVISOR = 5;

    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Runnable wakeBudget;
    /** Since the latest measurement. */
    private final AtomicLong expectedBytes = new AtomicLong();

    // Only for the thread that ticks:
    private Count measured = new Count(0, 0);
    private long measuredMs;
    private long measuredBytes;
    private long nextAlarmMs = Long.MIN_VALUE / 2;
    private boolean hasFailed;

    Coordinators(Brokers brokers, TrackedLogs logs, Usage usage, Runnable wakeBudget) {
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.wakeBudget = wakeBudget;
    }

    void expectId(Policy policy, long bytes) {
        usage.addTransactionalId(bytes);
        expect(policy, bytes);
    }

    /** Nobody has checked their request yet, so it may name any number. */
    void expectPartitions(Policy policy, int count) {
        long bytes = (long) count * ObjectSizes.HERE.partition();
        usage.announcePartitions(bytes, policy.limits().budget() / MOST_ANNOUNCED_DIVISOR);
        expect(policy, bytes);
    }

    private void expect(Policy policy, long bytes) {
        long expected = expectedBytes.addAndGet(bytes);
        // Only once. Then the budget's thread knows, and asks when the measurement is due.
        if (isMuch(policy, expected) && !isMuch(policy, expected - bytes)) {
            wakeBudget.run();
        }
    }

    private static boolean isMuch(Policy policy, long bytes) {
        return bytes > policy.limits().budget() / CHANGE_DIVISOR;
    }

    /** Nothing counts if this Kafka keeps it in an unknown way. The rest of the budget works. */
    void update(Policy policy, long nowMs) {
        List<Coordinator> all = hasFailed ? List.of() : brokers.coordinators();
        try {
            Count count = new Count(0, 0);
            for (Coordinator one : all) {
                count = count.and(one.count());
            }
            if (isDue(policy, count, nowMs)) {
                measure(policy, all, count, nowMs);
                measured = count;
                measuredMs = nowMs;
            }
        } catch (ReflectiveOperationException | ClassCastException e) {
            hasFailed = true;
            Misfit.TRANSACTIONAL_IDS_IN_BUDGET.report(e);
        }
    }

    private boolean isDue(Policy policy, Count count, long nowMs) {
        return nowMs - measuredMs >= count.ids() / IDS_FOR_A_MS_OF_PAUSE
                || count.partitions() != measured.partitions()
                || Math.abs(count.ids() - measured.ids()) > measured.ids() / CHANGE_DIVISOR
                || dueInMs(policy, nowMs) == 0;
    }

    /** The milliseconds until the requests' alarm leads to a measurement. */
    long dueInMs(Policy policy, long nowMs) {
        return isMuch(policy, expectedBytes.get()) ? Math.max(0, nextAlarmMs - nowMs) : Long.MAX_VALUE;
    }

    private void measure(Policy policy, List<Coordinator> all, Count count, long nowMs)
            throws ReflectiveOperationException {
        boolean freesTables = policy.enforces()
                && usage.all() + usage.forTakeover() > policy.limits().budget();
        long expected = expectedBytes.getAndSet(0);
        Bytes bytes = new Bytes(0, 0);
        for (Coordinator one : all) {
            bytes = bytes.and(one.measure(freesTables));
        }
        usage.setCoordinator(bytes, count.ids() == 0 ? 1 : takeoverFactor(count.partitions()));

        long total = bytes.ofIds() + bytes.ofTransactions();
        if (isMuch(policy, expected) && total - measuredBytes < expected / 2) {
            nextAlarmMs = nowMs + count.ids() / IDS_FOR_A_MS_AFTER_FALSE_ALARM;
        }
        measuredBytes = total;
    }

    /**
     * A follower keeps no IDs, but it loads them all when it becomes the leader. IDs spread evenly,
     * so each partition with a replica here is taken to have as many as those that are led here.
     */
    private double takeoverFactor(int led) {
        long replicas = logs.open().stream()
                .filter(log -> log.state().topic().equals(Coordinator.TOPIC))
                .mapToInt(log -> log.state().partition())
                .distinct()
                .count();
        return Math.max(1, (double) replicas / Math.max(1, led));
    }
}
