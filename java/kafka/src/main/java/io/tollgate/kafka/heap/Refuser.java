package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.heap.Admission.Terms;
import io.tollgate.kafka.heap.Admission.Ticket;
import io.tollgate.kafka.heap.StepReporter.Step;
import io.tollgate.kafka.heap.Tickets.Slot;
import java.util.List;

/**
 * Refuses. It works out on which {@link Terms} each kind of state may grow, and asks the {@link
 * Accounts} whether a client is within them.
 *
 * <p>A refusal can cost a transactional producer records. So it passes while idle entries could
 * make room for it, and the {@link Forgetter} is asked for that room. It also gets its turn first.
 *
 * <p>All producer state shares the room between step 2 and the last resort. So new transactions and
 * transactional IDs count in the account of the entries, too. Their own accounts only cap them.
 */
final class Refuser {
    /** A kind of state that cannot go is refused only if it takes this part of the budget. */
    private static final int BLAME_DIVISOR = 8;
    /** The same for the transactions of known producers. */
    private static final int BLAME_KNOWN_DIVISOR = 4;
    /** A transactional producer may take its turn this part of the window early. */
    private static final int EARLY_TURN_DIVISOR = 16;

    private final Jvm jvm;
    private final CurrentThresholds current;
    private final Brokers brokers;
    private final Usage usage;
    private final Accounts accounts;
    private final Forgetter forgetter;
    private final StepReporter steps;
    private final Tickets tickets = new Tickets();
    private final PaidOpenings paid;

    /** Not among the thresholds, because one request can change it. */
    private volatile boolean limitsOpenings;

    Refuser(
            Jvm jvm,
            CurrentThresholds current,
            Brokers brokers,
            Usage usage,
            Accounts accounts,
            Forgetter forgetter,
            StepReporter steps) {
        this.jvm = jvm;
        this.current = current;
        this.brokers = brokers;
        this.usage = usage;
        this.accounts = accounts;
        this.forgetter = forgetter;
        this.steps = steps;
        this.paid = new PaidOpenings(jvm.secret());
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
        return limitsOpenings && current.policy().isOn();
    }

    /**
     * Asks for that room, and takes it if there is some.
     *
     * @return 0, or how long the client has to wait
     */
    long openInLogs(Applicant who, List<Opening> openings, long nowMs) {
        return open(who, openings, ObjectSizes.HERE.openTransaction(), nowMs);
    }

    long openInCoordinator(Applicant who, List<Opening> openings, long nowMs) {
        // A partition is paid apart here and in its log. No log has a negative number.
        List<Opening> apart = openings.stream()
                .map(one -> new Opening(one.producerId(), one.topic(), ~one.partition()))
                .toList();
        return open(who, apart, usage.withTakeover(ObjectSizes.HERE.partition()), nowMs);
    }

    private long open(Applicant who, List<Opening> openings, long bytesEach, long nowMs) {
        Policy policy = current.policy();
        List<Opening> unpaid =
                openings.stream().filter(one -> !paid.contains(one)).toList();
        if (!policy.isOn() || unpaid.isEmpty()) {
            return 0;
        }
        long bytes = unpaid.size() * bytesEach;
        long waitMs = accounts.transactions().waitMs(who.user(), who.source(), bytes, forTransactions(policy), nowMs);
        if (waitMs == 0) {
            accounts.transactions().admit(who.user(), who.source(), bytes, forTransactions(policy), nowMs);
            unpaid.forEach(one -> paid.add(one, policy.limits(), nowMs));
        }
        return reported(policy, waitMs, nowMs);
    }

    /** @return 0 if a new producer may add so many entries; otherwise how long it has to wait */
    long waitMs(Applicant who, int count, long nowMs) {
        Thresholds thresholds = current.get();
        Policy policy = thresholds.policy();
        if (!policy.isOn()) {
            return 0;
        }
        long waitMs = Math.max(waitMsForSensors(policy, who, nowMs), waitMsForState(thresholds, who, count, nowMs));
        return reported(policy, waitMs, nowMs);
    }

    /**
     * An ID counts once for each broker that may have to load it. Its producer is known afterwards,
     * so that needs room, too.
     */
    long waitMsForTransactionalId(Applicant who, long idBytes, long nowMs) {
        Policy policy = current.policy();
        if (!policy.isOn()) {
            return 0;
        }
        long bytes = usage.withTakeover(idBytes);
        Terms terms = forTransactionalIds(policy);
        long forId = accounts.transactionalIds().waitMs(who.user(), who.source(), bytes, terms, nowMs);
        return forId > 0 ? reported(policy, forId, nowMs) : waitMs(who, 1, nowMs);
    }

    private long waitMsForSensors(Policy policy, Applicant who, long nowMs) {
        if (who.sensorBytes() == 0) {
            return 0;
        }
        return accounts.sensors().waitMs(who.user(), who.source(), who.sensorBytes(), forSensors(policy), nowMs);
    }

    private long waitMsForState(Thresholds thresholds, Applicant who, int count, long nowMs) {
        Terms terms = forEntries(thresholds);
        long bytes = lastingBytes(thresholds.policy(), who.isTransactional(), count);
        long waitMs = accounts.entries().waitMs(who.user(), who.source(), bytes, terms, nowMs);
        if (!who.isTransactional()) {
            return waitMs;
        }
        if (waitMs > 0) {
            forgetter.requestRoom();
        }
        long toTurnMs = forgetter.isOutOfIdleEntries() ? waitMs - terms.windowMs() / EARLY_TURN_DIVISOR : 0;
        terms = forTransactions(thresholds.policy());
        long forTransaction = accounts.transactions().waitMs(who.user(), who.source(), openBytes(count), terms, nowMs);
        return Math.max(forTransaction, toTurnMs);
    }

    private long reported(Policy policy, long waitMs, long nowMs) {
        if (waitMs > 0) {
            steps.needed(Step.REFUSE, policy, usage.all(), 1, StepReporter.NO_IDLE_TIME, nowMs);
        }
        return waitMs;
    }

    void admit(Applicant who, long producerId, int count, long nowMs) {
        Thresholds thresholds = current.get();
        Policy policy = thresholds.policy();
        if (!policy.isOn()) {
            return;
        }
        long bytes = lastingBytes(policy, who.isTransactional(), count);
        Ticket forEntries = accounts.entries().admit(who.user(), who.source(), bytes, forEntries(thresholds), nowMs);
        Ticket forTransactions = who.isTransactional()
                ? accounts.transactions()
                        .admit(who.user(), who.source(), openBytes(count), forTransactions(policy), nowMs)
                : null;
        tickets.put(new Slot(producerId, forEntries, forTransactions));
        admitSensors(policy, who, nowMs);
    }

    void admitTransactionalId(Thresholds thresholds, Applicant who, long idBytes, long nowMs) {
        Policy policy = thresholds.policy();
        accounts.entries().admit(who.user(), who.source(), idBytes, forEntries(thresholds), nowMs);
        long bytes = usage.withTakeover(idBytes);
        accounts.transactionalIds().admit(who.user(), who.source(), bytes, forTransactionalIds(policy), nowMs);
        admitSensors(policy, who, nowMs);
    }

    private void admitSensors(Policy policy, Applicant who, long nowMs) {
        if (who.sensorBytes() > 0) {
            accounts.sensors().admit(who.user(), who.source(), who.sensorBytes(), forSensors(policy), nowMs);
        }
    }

    /**
     * Charges a new entry to the client whose producer was admitted here lately. It counts once for
     * each replica. Followers refuse nobody, so each leader has to leave room for what the other
     * leaders admit.
     */
    void chargeEntry(Thresholds thresholds, TrackedLog log, long producerId) {
        Slot producer = log.isLoading() ? null : tickets.get(producerId);
        if (producer == null) {
            return;
        }
        int replicas = brokers.replicasIfLeader(log.state());
        long nowMs = jvm.nowMs();
        long bytes = lastingBytes(thresholds.policy(), producer.forTransactions() != null, replicas);
        accounts.entries().add(producer.forEntries(), bytes, forEntries(thresholds), nowMs);
        if (producer.forTransactions() != null) {
            Terms terms = forTransactions(thresholds.policy());
            accounts.transactions().add(producer.forTransactions(), openBytes(replicas), terms, nowMs);
        }
    }

    /** A producer with an entry has paid for this partition, however many transactions follow. */
    void chargeVerification(Policy policy, TrackedLog log, long producerId) {
        Slot producer = tickets.get(producerId);
        if (producer == null
                || producer.forTransactions() == null
                || log.state().producers().containsKey(producerId)) {
            return;
        }
        Terms terms = forTransactions(policy);
        accounts.transactions().add(producer.forTransactions(), Limits.VERIFICATION_BYTES, terms, jvm.nowMs());
    }

    void sweep(Policy policy, long nowMs) {
        accounts.sweep(policy, nowMs);
        paid.sweep(policy.kafka().transactionMs(), nowMs);
    }

    /** Most transactions end at once. So they count as open only while open ones pile up. */
    private long lastingBytes(Policy policy, boolean isTransactional, int entries) {
        boolean mayStayOpen = isTransactional && isToBlame(policy.limits(), usage.ofTransactions());
        return mayStayOpen ? openBytes(entries) : entries * usage.bytesPerEntry();
    }

    private static boolean isToBlame(Limits limits, long bytesOfKind) {
        return bytesOfKind >= limits.budget() / BLAME_DIVISOR;
    }

    private static long openBytes(int entries) {
        return (long) entries * ObjectSizes.HERE.openTransaction();
    }

    private Terms forEntries(Thresholds thresholds) {
        Limits limits = thresholds.ofNewEntries();
        long allowed = usage.firm() >= limits.refuseAbove() ? thresholds.allowedInWindow() : Terms.ANY;
        return new Terms(thresholds.policy().windowMs(), allowed, limits.reserve());
    }

    private Terms forTransactions(Policy policy) {
        return forFixed(policy.limits(), usage.ofTransactions(), policy.kafka().transactionMs());
    }

    private Terms forTransactionalIds(Policy policy) {
        return forFixed(
                policy.limits(), usage.ofTransactionalIds(), policy.kafka().transactionalIdMs());
    }

    /**
     * This state is never packed or forgotten. So no rate of it is allowed once it is too much.
     */
    private Terms forFixed(Limits limits, long bytesOfKind, long windowMs) {
        boolean isTooMuch = limits.isTooMuch(usage.fixedAhead()) && isToBlame(limits, bytesOfKind);
        return new Terms(windowMs, isTooMuch ? 0 : Terms.ANY, limits.reserve() / 2);
    }

    private Terms forSensors(Policy policy) {
        long reserve = policy.limits().forSensors(usage.all()) / 2;
        return new Terms(
                policy.kafka().quotaWindowMs(), usage.hasTooManySensors(policy.limits()) ? 0 : Terms.ANY, reserve);
    }
}
