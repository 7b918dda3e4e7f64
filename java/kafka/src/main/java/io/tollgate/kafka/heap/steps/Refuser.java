package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.heap.policy.Amounts;
import io.tollgate.kafka.heap.policy.Applicant;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Ledger;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.StepReporter.Step;
import io.tollgate.kafka.heap.steps.Tickets.Ticket;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.report.Member;
import io.tollgate.kafka.report.RecentClients;
import java.util.List;

/**
 * Works out what a request would add of each {@link Kind}, asks the {@link Ledger} whether its
 * client has to wait for that, and charges what passes. Each method that asks returns 0, or the
 * time to wait.
 */
public final class Refuser {
    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final Usage usage;
    private final Ledger ledger;
    private final StepReporter steps;
    private final Tickets tickets = new Tickets();
    private final RecentClients clients = new RecentClients();
    private final PaidOpenings paid;

    public Refuser(Jvm jvm, Planner planner, Brokers brokers, Usage usage, Ledger ledger, StepReporter steps) {
        this.jvm = jvm;
        this.planner = planner;
        this.brokers = brokers;
        this.usage = usage;
        this.ledger = ledger;
        this.steps = steps;
        this.paid = new PaidOpenings(jvm.secret());
    }

    /** For a new producer with so many entries. */
    public long waitMs(Applicant who, int entries, long nowMs) {
        return waitMs(who, ofEntries(who, entries).plus(Kind.SENSORS, who.sensorBytes()), nowMs);
    }

    /** Its first entries count at once, because Kafka may add them much later. */
    public void admit(Applicant who, long producerId, int entries, long nowMs) {
        Member client = Member.of(who.client());
        charge(who, client, ofEntries(who, entries).plus(Kind.SENSORS, who.sensorBytes()), nowMs);
        tickets.put(new Ticket(producerId, who, clients.handleOf(client), entries));
    }

    /** Its producer is known afterwards, so that needs room, too. */
    public long waitMsForTransactionalId(Applicant who, long idBytes, long nowMs) {
        Amounts ofId = Amounts.NONE
                .plus(Kind.TRANSACTIONAL_IDS, idBytes)
                .plus(Kind.PACKED, usage.bytesPerEntry())
                .plus(Kind.TRANSACTIONS, ObjectSizes.HERE.openTransaction());
        return waitMs(who, ofId.plus(Kind.SENSORS, who.sensorBytes()), nowMs);
    }

    public void admitTransactionalId(Applicant who, long idBytes, long nowMs) {
        Amounts ofId = Amounts.NONE.plus(Kind.TRANSACTIONAL_IDS, idBytes);
        charge(who, Member.of(who.client()), ofId.plus(Kind.SENSORS, who.sensorBytes()), nowMs);
    }

    /**
     * Whether each transaction pays for its partitions in {@link #openInLogs}. Otherwise only a new
     * producer pays for them, with its entries and verifications.
     */
    public boolean limitsOpenings() {
        return planner.latest().rateLimitedKinds().contains(Kind.TRANSACTIONS);
    }

    /** Asks for room for transactions in further partitions, and takes it if there is some. */
    public long openInLogs(Applicant who, List<Opening> openings, long nowMs) {
        return open(who, openings, ObjectSizes.HERE.openTransaction(), nowMs);
    }

    public long openInCoordinator(Applicant who, List<Opening> openings, long nowMs) {
        // A partition is paid apart here and in its log. No log has a negative number.
        List<Opening> apart = openings.stream()
                .map(one -> new Opening(one.producerId(), one.topic(), ~one.partition()))
                .toList();
        return open(who, apart, ObjectSizes.HERE.partition(), nowMs);
    }

    private long open(Applicant who, List<Opening> openings, long bytesEach, long nowMs) {
        List<Opening> unpaid =
                openings.stream().filter(one -> !paid.contains(one)).toList();
        Amounts amounts = Amounts.NONE.plus(Kind.TRANSACTIONS, unpaid.size() * bytesEach);
        long waitMs = waitMs(who, amounts, nowMs);
        if (waitMs == 0 && !unpaid.isEmpty()) {
            charge(who, Member.of(who.client()), amounts, nowMs);
            unpaid.forEach(one -> paid.add(one, planner.policy().limits(), nowMs));
        }
        return waitMs;
    }

    /**
     * Charges a new entry to the client whose producer was admitted here lately. Its entries in the
     * partitions of other leaders are charged there.
     */
    public void chargeEntry(TrackedLog log, long producerId) {
        Ticket ticket = log.isLoading() ? null : tickets.get(producerId);
        if (ticket != null && brokers.replicasIfLeader(log.state()) > 0 && !ticket.takePrepaid()) {
            charge(ticket, ofEntries(ticket.who, 1));
        }
    }

    /** A producer with an entry has paid for this partition, however many transactions follow. */
    public void chargeVerification(TrackedLog log, long producerId) {
        Ticket ticket = tickets.get(producerId);
        if (ticket != null && !limitsOpenings() && !log.state().producers().containsKey(producerId)) {
            charge(ticket, Amounts.NONE.plus(Kind.TRANSACTIONS, Limits.VERIFICATION_BYTES));
        }
    }

    /** Nobody knows yet whether a transaction will stay open, so each counts as if it did. */
    private Amounts ofEntries(Applicant who, long entries) {
        long openings = who.isTransactional() && !limitsOpenings() ? entries : 0;
        return Amounts.NONE
                .plus(Kind.PACKED, entries * usage.bytesPerEntry())
                .plus(Kind.TRANSACTIONS, openings * ObjectSizes.HERE.openTransaction());
    }

    private long waitMs(Applicant who, Amounts amounts, long nowMs) {
        Plan plan = planner.current();
        long waitMs = ledger.waitMs(who, amounts, plan, nowMs);
        if (waitMs > 0) {
            steps.needed(Step.REFUSE, plan.policy(), usage.all(), 1, nowMs);
        }
        return waitMs;
    }

    private void charge(Ticket ticket, Amounts amounts) {
        charge(ticket.who, clients.use(ticket.client), amounts, jvm.nowMs());
    }

    private void charge(Applicant who, Member client, Amounts amounts, long nowMs) {
        Plan plan = planner.latest();
        if (plan.policy().isOn() && amounts.of(Kind.ALL) > 0) {
            ledger.charge(who, client, amounts, plan, nowMs);
        }
    }

    public void sweep(Policy policy, long nowMs) {
        ledger.sweep(policy, nowMs);
        paid.sweep(policy.windowMs(Kind.TRANSACTIONS), nowMs);
    }
}
