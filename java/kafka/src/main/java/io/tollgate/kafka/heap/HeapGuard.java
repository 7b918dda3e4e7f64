package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.HeapAdapter;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.Brokers.GuardedBroker;
import io.tollgate.kafka.heap.StepReporter.Step;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What one broker's guard asks of the {@link HeapBudget}: whether the heap has room for a new
 * producer. A known producer asks only while open transactions endanger the heap.
 */
public final class HeapGuard implements AutoCloseable {
    /** Turns may come much faster. But a client that has few retries would use them up. */
    private static final long LEAST_WAIT_MS = 1_000;

    private final HeapBudget budget;
    /** Null if this Kafka lacks what the budget needs. */
    private final GuardedBroker broker;

    private final long maxThrottleMs;
    private final AtomicLong refusals = new AtomicLong();

    /**
     * @param adapter null if this Kafka lacks what the budget needs; everything passes then
     * @param clients describes the clients of a user, for the log
     */
    public HeapGuard(Context context, HeapBudget budget, HeapAdapter adapter, UnaryOperator<String> clients) {
        this.budget = budget;
        this.broker = adapter == null ? null : new GuardedBroker(adapter, clients);
        this.maxThrottleMs = context.settings().whole(Setting.MAX_THROTTLE);
        Beans beans = context.beans();
        beans.attribute("HeapBudgetBytes", () -> budget.policy().limits().budget());
        beans.attribute(
                "HeapUsedBytes", () -> budget.policy().isOn() ? budget.usage().all() : 0);
        beans.attribute("PackedEntries", budget.usage()::packedEntries);
        beans.attribute("PackedBytes", budget.usage()::packed);
        beans.attribute("Unpacked", budget.packer()::unpackings);
        beans.attribute("HeapStep", budget.steps()::highest);
        beans.attribute("Forgotten", budget.forgetter()::entries);
        beans.attribute("ForgottenEarly", budget.forgetter()::early);
        beans.attribute(
                "ForgottenIdleSeconds", () -> Math.floorDiv(budget.forgetter().latestIdleMs(), 1_000L));
        beans.attribute("HeapRefusals", refusals::get);
        beans.attribute("HeapSharedAccounts", budget.refuser()::withoutAccount);
        beans.attribute("ClientSensorBytes", budget.usage()::sensors);
        beans.attribute("ExpiredClientSensors", budget.sensors()::expired);
    }

    public void start(Settings settings) {
        if (join(settings)) {
            budget.startThread();
        }
    }

    /** Starts no thread, so the caller has to tick. */
    boolean join(Settings settings) {
        if (broker != null) {
            budget.join(broker);
            budget.configure(settings);
        }
        return broker != null;
    }

    public void change(Settings settings) {
        if (broker == null) {
            return;
        }
        Policy before = budget.policy();
        budget.configure(settings);
        Policy after = budget.policy();
        if (!after.limits().equals(before.limits()) || after.minIdleMs() != before.minIdleMs()) {
            AgentLog.notice(
                    after.isOn()
                            ? "Tollgate's heap budget is now "
                                    + StepMessages.megabytes(after.limits().budget())
                                    + ", and producers are idle after " + StepMessages.time(after.minIdleMs())
                            : "Tollgate's heap budget is now off, so producer state can fill the heap");
        }
    }

    /**
     * Whether a replica on this broker has or had the producer ID, in a topic that the user may
     * write to. Takes no lock of a log.
     *
     * @param requested the topics of its request, if the user may write to them
     * @param mayWrite asks the authorizer about another topic
     */
    public boolean hasSeen(long producerId, Collection<String> requested, Predicate<String> mayWrite) {
        return budget.oldProducers().contains(producerId, requested, mayWrite);
    }

    /** @param source the number of the client's address, as in the quota */
    public Applicant applicant(Object request, String user, long source, boolean isTransactional) {
        int sensorBytes = broker == null ? 0 : broker.adapter().sensors().bytesAddedBy(request);
        return new Applicant(user, source, isTransactional, sensorBytes);
    }

    /**
     * Asks for room for a new producer's entries. Counts a refusal.
     *
     * @return 0 if the producer may pass; otherwise how long its client has to wait, in
     *     milliseconds
     */
    public int waitMs(Applicant applicant, int entries, long nowMs) {
        Policy policy = budget.policy();
        if (!policy.isOn()) {
            return 0;
        }
        return refuse(policy, budget.refuser().waitMs(policy, applicant, entries, nowMs), nowMs);
    }

    /**
     * The same for a new transactional ID. Its producer is known afterwards, so it needs room, too.
     */
    public int waitMsForTransactionalId(Applicant applicant, String id, long nowMs) {
        Policy policy = budget.policy();
        if (!policy.isOn()) {
            return 0;
        }
        long forId = budget.refuser().waitMsForTransactionalId(policy, applicant, bytesOf(id), nowMs);
        return forId > 0 ? refuse(policy, forId, nowMs) : waitMs(applicant, 1, nowMs);
    }

    private static long bytesOf(String transactionalId) {
        return ObjectSizes.HERE.transactionalId() + ObjectSizes.ofText(transactionalId);
    }

    /** Whether known producers need room to open a transaction, too. It allocates nothing. */
    public boolean limitsOpenings() {
        return budget.refuser().limitsOpenings() && budget.policy().isOn();
    }

    /**
     * Asks for room for transactions in further partitions of this broker, and takes it.
     *
     * @return as {@link #waitMs}
     */
    public int openInLogs(Applicant applicant, List<Opening> openings, long nowMs) {
        return open(applicant, openings, ObjectSizes.HERE.openTransaction(), nowMs);
    }

    /** The same for partitions that a client adds to its transaction at this coordinator. */
    public int openInCoordinator(Applicant applicant, List<Opening> openings, long nowMs) {
        // A partition is paid apart here and in its log. No log has a negative number.
        List<Opening> apart = openings.stream()
                .map(one -> new Opening(one.producerId(), one.topic(), ~one.partition()))
                .toList();
        return open(applicant, apart, budget.usage().withTakeover(ObjectSizes.HERE.partition()), nowMs);
    }

    private int open(Applicant applicant, List<Opening> openings, long bytesEach, long nowMs) {
        Policy policy = budget.policy();
        if (!policy.isOn()) {
            return 0;
        }
        return refuse(policy, budget.refuser().open(policy, applicant, openings, bytesEach, nowMs), nowMs);
    }

    /** A request has passed that may add so many partitions to transactions at this coordinator. */
    public void expectPartitions(int count) {
        Policy policy = budget.policy();
        if (policy.isOn()) {
            budget.coordinators().expectPartitions(policy, count);
            budget.refuser().checkOpenings(policy);
        }
    }

    private int refuse(Policy policy, long waitMs, long nowMs) {
        if (waitMs == 0) {
            return 0;
        }
        refusals.incrementAndGet();
        budget.steps().needed(Step.REFUSE, policy, budget.usage().all(), 1, StepReporter.NO_IDLE_TIME, nowMs);
        return policy.enforces() ? (int) Math.min(Math.max(waitMs, LEAST_WAIT_MS), maxThrottleMs) : 0;
    }

    /**
     * A producer passes. Its user and source answer for the entries that it adds from now on.
     *
     * @param entries those that its request would add
     */
    public void admit(Applicant applicant, long producerId, int entries, long nowMs) {
        Policy policy = budget.policy();
        if (policy.isOn()) {
            budget.refuser().admit(policy, applicant, producerId, entries, nowMs);
        }
    }

    public void admitTransactionalId(Applicant applicant, String id, long nowMs) {
        Policy policy = budget.policy();
        if (policy.isOn()) {
            budget.refuser().admitTransactionalId(policy, applicant, bytesOf(id), nowMs);
            budget.coordinators().expectId(policy, bytesOf(id));
        }
    }

    /** Internal errors outside of requests. */
    public long faults() {
        return budget.faults();
    }

    @Override
    public void close() {
        if (broker != null) {
            budget.leave(broker);
        }
    }
}
