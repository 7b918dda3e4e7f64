package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.heap.Admission.Share;
import io.tollgate.kafka.heap.Admission.Terms;
import io.tollgate.kafka.heap.Admission.Ticket;
import io.tollgate.kafka.heap.Tickets.Slot;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Tells four {@link Admission admissions} what the heap bears now. Each is for one kind of state,
 * and its window is the time for which that state stays: entries until they are idle, open
 * transactions until they time out, transactional IDs for days, and sensors for a quota's window.
 *
 * <p>A refusal can cost a transactional producer records. So it passes while idle entries could
 * make room for it, and the budget is asked to forget those.
 */
final class Refuser {
    /** A kind of state that cannot go is refused only if it takes this part of the budget. */
    private static final int BLAME_DIVISOR = 8;
    /** The same for the transactions of known producers. */
    private static final int BLAME_KNOWN_DIVISOR = 4;

    private final Usage usage;
    private final Runnable wakeBudget;
    private final Admission entries = new Admission();
    private final Admission transactions = new Admission();
    private final Admission transactionalIds = new Admission();
    private final Admission sensors = new Admission();
    private final Tickets tickets = new Tickets();
    private final PaidOpenings paid;
    private final AtomicBoolean wantsRoom = new AtomicBoolean();

    // Only for the thread that calls update:
    private final SlidingSum recentlyAdded = new SlidingSum();
    private long everAdded;

    /** What was added or loaded within the window, by anybody. */
    private volatile long recentBytes;
    /** State that is older. */
    private volatile long settledBytes;

    private volatile boolean isHeapNearlyFull;
    private volatile boolean isOutOfIdleEntries;
    private volatile boolean limitsOpenings;

    Refuser(Usage usage, Runnable wakeBudget, long secret) {
        this.paid = new PaidOpenings(secret);
        this.usage = usage;
        this.wakeBudget = wakeBudget;
    }

    /** Call it after each count. */
    void update(Policy policy, boolean isHeapNearlyFull, long nowMs) {
        long total = usage.everAdded();
        recentlyAdded.add(total - everAdded, nowMs, policy.windowMs());
        everAdded = total;
        recentBytes = recentlyAdded.get(nowMs, policy.windowMs());
        settledBytes = usage.firm() - recentBytes;
        this.isHeapNearlyFull = isHeapNearlyFull;
        checkOpenings(policy);
    }

    /** Call it when open transactions may have grown. Any thread may. */
    void checkOpenings(Policy policy) {
        Limits limits = policy.limits();
        boolean isDue = limits.isFarTooMuch(usage.fixedAhead())
                && usage.ofTransactions() >= limits.budget() / BLAME_KNOWN_DIVISOR;
        // Each produce request reads it.
        if (isDue != limitsOpenings) {
            limitsOpenings = isDue;
        }
    }

    /** Whether known producers need room, too, to open a transaction in a further partition. */
    boolean limitsOpenings() {
        return limitsOpenings;
    }

    /**
     * Asks for that room, and takes it if there is some.
     *
     * @param bytesEach what one of them takes
     * @return 0, or how long the client has to wait
     */
    long open(Policy policy, Applicant who, List<Opening> openings, long bytesEach, long nowMs) {
        List<Opening> unpaid =
                openings.stream().filter(one -> !paid.contains(one)).toList();
        if (unpaid.isEmpty()) {
            return 0;
        }
        long bytes = unpaid.size() * bytesEach;
        long waitMs = transactions.waitMs(who.user(), who.source(), bytes, forTransactions(policy), nowMs);
        if (waitMs == 0) {
            transactions.admit(who.user(), who.source(), bytes, forTransactions(policy), nowMs);
            unpaid.forEach(one -> paid.add(one, policy.limits(), nowMs));
        }
        return waitMs;
    }

    /** Whether a transactional producer has found no room since the last call. */
    boolean takeRequestForRoom() {
        return wantsRoom.getAndSet(false);
    }

    /** Whether the heap is in danger although all idle entries have gone. */
    void setOutOfIdleEntries(boolean isOut) {
        isOutOfIdleEntries = isOut;
    }

    void sweep(Policy policy, long nowMs) {
        entries.sweep(policy.windowMs(), nowMs);
        transactions.sweep(policy.kafka().transactionMs(), nowMs);
        transactionalIds.sweep(policy.kafka().transactionalIdMs(), nowMs);
        sensors.sweep(policy.kafka().quotaWindowMs(), nowMs);
        paid.sweep(policy.kafka().transactionMs(), nowMs);
    }

    /** @return 0 if a new producer may add so many entries; otherwise how long it has to wait */
    long waitMs(Policy policy, Applicant who, int count, long nowMs) {
        long forSensors = who.sensorBytes() == 0
                ? 0
                : sensors.waitMs(who.user(), who.source(), who.sensorBytes(), forSensors(policy), nowMs);
        return Math.max(forSensors, waitMsForState(policy, who, count, nowMs));
    }

    private long waitMsForState(Policy policy, Applicant who, int count, long nowMs) {
        long waitMs = entries.waitMs(who.user(), who.source(), packedBytes(count), forEntries(policy), nowMs);
        if (!who.isTransactional()) {
            return waitMs;
        }
        if (waitMs > 0 && !wantsRoom.getAndSet(true) && !isOutOfIdleEntries) {
            wakeBudget.run();
        }
        long forTransaction =
                transactions.waitMs(who.user(), who.source(), openBytes(count), forTransactions(policy), nowMs);
        return Math.max(forTransaction, isOutOfIdleEntries ? waitMs : 0);
    }

    void admit(Policy policy, Applicant who, long producerId, int count, long nowMs) {
        Ticket forEntries = entries.admit(who.user(), who.source(), packedBytes(count), forEntries(policy), nowMs);
        Ticket forTransactions = who.isTransactional()
                ? transactions.admit(who.user(), who.source(), openBytes(count), forTransactions(policy), nowMs)
                : null;
        tickets.put(new Slot(producerId, forEntries, forTransactions));
        admitSensors(policy, who, nowMs);
    }

    private void admitSensors(Policy policy, Applicant who, long nowMs) {
        if (who.sensorBytes() > 0) {
            sensors.admit(who.user(), who.source(), who.sensorBytes(), forSensors(policy), nowMs);
        }
    }

    /** @return null unless the producer was admitted here lately */
    Slot tickets(long producerId) {
        return tickets.get(producerId);
    }

    /**
     * An entry counts once for each replica. Followers refuse nobody, so each leader has to leave
     * room for what the other leaders admit.
     */
    void addEntry(Policy policy, Slot producer, int replicas, long nowMs) {
        entries.add(producer.forEntries(), packedBytes(replicas), forEntries(policy), nowMs);
        if (producer.forTransactions() != null) {
            transactions.add(producer.forTransactions(), openBytes(replicas), forTransactions(policy), nowMs);
        }
    }

    /** A producer has a verification in a partition that has no entry for it. */
    void addVerification(Policy policy, Slot producer, long nowMs) {
        if (producer.forTransactions() != null) {
            transactions.add(producer.forTransactions(), Limits.VERIFICATION_BYTES, forTransactions(policy), nowMs);
        }
    }

    /** An ID counts once for each broker that may have to load it. */
    long waitMsForTransactionalId(Policy policy, Applicant who, long idBytes, long nowMs) {
        return transactionalIds.waitMs(
                who.user(), who.source(), usage.withTakeover(idBytes), forTransactionalIds(policy), nowMs);
    }

    void admitTransactionalId(Policy policy, Applicant who, long idBytes, long nowMs) {
        transactionalIds.admit(
                who.user(), who.source(), usage.withTakeover(idBytes), forTransactionalIds(policy), nowMs);
        admitSensors(policy, who, nowMs);
    }

    private long packedBytes(int entries) {
        return entries * usage.bytesPerEntry();
    }

    private static long openBytes(int entries) {
        return (long) entries * ObjectSizes.HERE.openTransaction();
    }

    private Terms forEntries(Policy policy) {
        Limits limits = isHeapNearlyFull ? policy.limits().withoutRoomAboveBudget() : policy.limits();
        long allowed = usage.firm() >= limits.refuseAbove() ? limits.allowedInWindow(settledBytes) : Terms.ANY;
        return new Terms(policy.windowMs(), allowed, limits.reserve());
    }

    private Terms forTransactions(Policy policy) {
        return forFixed(policy.limits(), usage.ofTransactions(), policy.kafka().transactionMs());
    }

    private Terms forTransactionalIds(Policy policy) {
        return forFixed(
                policy.limits(), usage.ofTransactionalIds(), policy.kafka().transactionalIdMs());
    }

    /**
     * This state is never packed or forgotten. So no rate of it is bearable once it is too much.
     */
    private Terms forFixed(Limits limits, long bytesOfKind, long windowMs) {
        boolean isTooMuch = limits.isTooMuch(usage.fixedAhead()) && bytesOfKind >= limits.budget() / BLAME_DIVISOR;
        return new Terms(windowMs, isTooMuch ? 0 : Terms.ANY, limits.reserve() / 2);
    }

    private Terms forSensors(Policy policy) {
        long reserve = policy.limits().forSensors(usage.all()) / 2;
        return new Terms(policy.kafka().quotaWindowMs(), limitsSensors(policy) ? 0 : Terms.ANY, reserve);
    }

    boolean limitsSensors(Policy policy) {
        return usage.sensors() >= policy.limits().forSensors(usage.all());
    }

    /** Who added what, of the kind of state that takes most of the heap. */
    List<Share> shares(Policy policy, long nowMs) {
        if (limitsSensors(policy)) {
            return sensors.shares(policy.kafka().quotaWindowMs(), nowMs);
        }
        long ofEntries = usage.unpacked() + usage.packed();
        if (usage.ofTransactionalIds() > Math.max(ofEntries, usage.ofTransactions())) {
            return transactionalIds.shares(policy.kafka().transactionalIdMs(), nowMs);
        }
        return usage.ofTransactions() > ofEntries
                ? transactions.shares(policy.kafka().transactionMs(), nowMs)
                : entries.shares(policy.windowMs(), nowMs);
    }

    long recentBytes() {
        return recentBytes;
    }

    long withoutAccount() {
        return Stream.of(entries, transactions, transactionalIds, sensors)
                .mapToLong(Admission::withoutAccount)
                .sum();
    }
}
