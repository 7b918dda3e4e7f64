package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.state.Coordinators;
import io.tollgate.kafka.keep.state.Planner;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The entry point where one broker's requests ask whether they may add producer state. {@link
 * Refuser} decides, and this class turns its answer into a throttle time.
 *
 * <p>A new producer always asks. A known producer normally does not. But while the broker has too
 * many open transactions, it asks for each partition that it adds to a transaction (an {@link
 * Opening}).
 *
 * <p>Admitted state is <i>charged</i> to the client's user and IP address, so that the clients that
 * add most are refused first.
 */
public final class HeapGuard {
    /**
     * The minimum throttle time. The rate limit may allow a much earlier retry, but a client with
     * few retries would then use them up.
     */
    private static final long MIN_WAIT_MS = 1_000;

    private final Planner planner;
    private final Coordinators coordinators;
    private final Refuser refuser;
    /** The access to the broker, or null if its Kafka version does not support the heap budget. */
    private final HeapAdapter adapter;

    private final long maxThrottleMs;
    private final Supplier<String> gauge;
    private final AtomicLong refusalsDecided = new AtomicLong();

    private final AtomicLong refusalsSent = new AtomicLong();

    public HeapGuard(
            Planner planner,
            Coordinators coordinators,
            Refuser refuser,
            HeapAdapter adapter,
            long maxThrottleMs,
            Supplier<String> gauge) {
        this.planner = planner;
        this.coordinators = coordinators;
        this.refuser = refuser;
        this.adapter = adapter;
        this.maxThrottleMs = maxThrottleMs;
        this.gauge = gauge;
    }

    /**
     * Identifies the client of a request. Pass the result to the other methods of this class.
     *
     * @param source the number that identifies the client's IP address
     */
    public Requester requester(Object request, String user, long source, boolean isTransactional) {
        int sensorBytes = adapter == null ? 0 : adapter.sensors().bytesAddedBy(request);
        return new Requester(user, source, isTransactional, sensorBytes);
    }

    /** Returns the entry that a new transactional producer adds, as its coordinator sees it. */
    public NewEntries entryAtCoordinator() {
        return refuser.entryAtCoordinator();
    }

    /** Returns the log directories that take no entries now. This method allocates nothing. */
    public Set<String> blockedDirectories() {
        return refuser.blockedDirectories();
    }

    /**
     * Asks whether a new producer may add these entries, and counts a refusal.
     *
     * @return 0 if the producer may pass, and otherwise the throttle time in milliseconds
     */
    public int waitMs(Requester requester, NewEntries entries, long nowMs) {
        return throttleMs(refuser.waitMs(requester, entries, nowMs));
    }

    /**
     * Asks whether a client may create a new transactional ID, and counts a refusal.
     *
     * @return 0 if the request may pass, and otherwise the throttle time in milliseconds
     */
    public int waitMsForTransactionalId(Requester requester, String id, long nowMs) {
        return throttleMs(refuser.waitMsForTransactionalId(requester, bytesOf(id), nowMs));
    }

    private static long bytesOf(String transactionalId) {
        return ObjectSizes.HERE.transactionalId() + ObjectSizes.ofText(transactionalId);
    }

    /**
     * Whether known producers must ask before they begin a transaction in a partition, too. This
     * method allocates nothing.
     */
    public boolean limitsOpenings() {
        return refuser.limitsOpenings();
    }

    /**
     * Asks whether producers may begin transactions in these partitions of this broker, and charges
     * them if so.
     *
     * @return 0 if the request may pass, and otherwise the throttle time in milliseconds
     */
    public int openInLogs(Requester requester, List<Opening> openings, long nowMs) {
        return throttleMs(refuser.openInLogs(requester, openings, nowMs));
    }

    /**
     * Asks whether producers may add these partitions to their transactions at this coordinator,
     * and charges them if so.
     *
     * @return 0 if the request may pass, and otherwise the throttle time in milliseconds
     */
    public int openInCoordinator(Requester requester, List<Opening> openings, long nowMs) {
        return throttleMs(refuser.openInCoordinator(requester, openings, nowMs));
    }

    /**
     * Counts a refusal, and returns its throttle time: the {@link Refuser}'s wait, clamped to the
     * allowed range. It returns 0 if there is no wait, or if {@code producer.id.quota.mode} does
     * not allow refusals.
     */
    private int throttleMs(long waitMs) {
        if (waitMs == 0) {
            return 0;
        }
        refusalsDecided.incrementAndGet();
        if (!planner.policy().allows(Capability.REFUSE)) {
            return 0;
        }
        refusalsSent.incrementAndGet();
        return (int) Math.min(Math.max(waitMs, MIN_WAIT_MS), maxThrottleMs);
    }

    /**
     * Admits a new producer. From now on, the entries that it adds are charged to its user and IP
     * address.
     *
     * @param entries the entries that its current request adds
     */
    public void admit(Requester requester, long producerId, NewEntries entries, long nowMs) {
        refuser.admit(requester, producerId, entries, nowMs);
    }

    public void admitTransactionalId(Requester requester, String id, long nowMs) {
        Plan plan = planner.latest();
        if (plan.policy().isOn()) {
            refuser.admitTransactionalId(requester, bytesOf(id), nowMs);
            coordinators.expectId(plan, bytesOf(id));
        }
    }

    /**
     * Reports that an admitted request may add this many partitions to transactions, so that the
     * agent knows when to measure the transaction coordinator's memory again.
     */
    public void expectPartitions(int count) {
        Plan plan = planner.latest();
        if (plan.policy().isOn()) {
            coordinators.expectPartitions(plan, count);
        }
    }

    /** Returns how close producer state is to its limit, as a phrase for a warning. */
    public String describeGauge() {
        return gauge.get();
    }

    public long refusalsDecided() {
        return refusalsDecided.get();
    }

    public long refusalsSent() {
        return refusalsSent.get();
    }
}
