package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Gauge;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Requester;
import io.tollgate.kafka.heap.state.Coordinators;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.StepMessages;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Where one broker's requests ask for room in the heap. The {@link Refuser} decides, and this class
 * turns its answer into a throttle time. A known producer asks only while open transactions
 * are limited.
 */
public final class HeapGuard {
    /** Turns may come much faster. But a client that has few retries would use them up. */
    private static final long MIN_WAIT_MS = 1_000;

    private final Planner planner;
    private final Coordinators coordinators;
    private final Refuser refuser;
    /** Null if this Kafka lacks what the budget needs. */
    private final HeapAdapter adapter;

    private final long maxThrottleMs;
    /** With those that the mode lets pass. */
    private final AtomicLong refusalsDecided = new AtomicLong();

    private final AtomicLong refusalsSent = new AtomicLong();

    HeapGuard(Planner planner, Coordinators coordinators, Refuser refuser, HeapAdapter adapter, long maxThrottleMs) {
        this.planner = planner;
        this.coordinators = coordinators;
        this.refuser = refuser;
        this.adapter = adapter;
        this.maxThrottleMs = maxThrottleMs;
    }

    /** @param source the number of the client's address, as in the quota */
    public Requester requester(Object request, String user, Client client, long source, boolean isTransactional) {
        int sensorBytes = adapter == null ? 0 : adapter.sensors().bytesAddedBy(request);
        return new Requester(user, client, source, isTransactional, sensorBytes);
    }

    /**
     * Asks for room for a new producer's entries. Counts a refusal.
     *
     * @return 0 if the producer may pass; otherwise how long its client has to wait, in
     *     milliseconds
     */
    public int waitMs(Requester requester, int entries, long nowMs) {
        return throttleMs(refuser.waitMs(requester, entries, nowMs));
    }

    /** The same for a new transactional ID. */
    public int waitMsForTransactionalId(Requester requester, String id, long nowMs) {
        return throttleMs(refuser.waitMsForTransactionalId(requester, bytesOf(id), nowMs));
    }

    private static long bytesOf(String transactionalId) {
        return ObjectSizes.HERE.transactionalId() + ObjectSizes.ofText(transactionalId);
    }

    /** Whether known producers need room to open a transaction, too. It allocates nothing. */
    public boolean limitsOpenings() {
        return refuser.limitsOpenings();
    }

    /**
     * Asks for room for transactions in further partitions of this broker, and takes it.
     *
     * @return as {@link #waitMs}
     */
    public int openInLogs(Requester requester, List<Opening> openings, long nowMs) {
        return throttleMs(refuser.openInLogs(requester, openings, nowMs));
    }

    /** The same for partitions that a client adds to its transaction at this coordinator. */
    public int openInCoordinator(Requester requester, List<Opening> openings, long nowMs) {
        return throttleMs(refuser.openInCoordinator(requester, openings, nowMs));
    }

    /** The modes pack and observe count a refusal, and let the request pass. */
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
     * A producer passes. Its user and source answer for the entries that it adds from now on.
     *
     * @param entries those that its request would add
     */
    public void admit(Requester requester, long producerId, int entries, long nowMs) {
        refuser.admit(requester, producerId, entries, nowMs);
    }

    public void admitTransactionalId(Requester requester, String id, long nowMs) {
        Plan plan = planner.latest();
        if (plan.policy().isOn()) {
            refuser.admitTransactionalId(requester, bytesOf(id), nowMs);
            coordinators.expectId(plan, bytesOf(id));
        }
    }

    /** A request has passed that may add so many partitions to transactions at this coordinator. */
    public void expectPartitions(int count) {
        Plan plan = planner.latest();
        if (plan.policy().isOn()) {
            coordinators.expectPartitions(plan, count);
        }
    }

    /** The gauge as a warning gives it. */
    public String describeGauge() {
        return StepMessages.gauge(Gauge.of(planner.latest()).percent());
    }

    long refusalsDecided() {
        return refusalsDecided.get();
    }

    long refusalsSent() {
        return refusalsSent.get();
    }
}
