package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.admit.heap.ProducerOwners.Owner;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.Usage;
import java.util.List;
import java.util.Set;

/**
 * Decides whether a request may add producer state. It computes the bytes that the request would
 * add of each {@link Kind}, and asks the {@link Ledger} whether its client must wait.
 *
 * <p>Admitted state is <i>charged</i> to the client's user and address, so that the clients that
 * add most are refused first. An <i>opening</i> is a partition in which a producer begins a
 * transaction.
 */
public final class Refuser {
    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final Usage usage;
    private final Ledger ledger;
    private final AdmissionListener listener;
    private final ProducerOwners owners = new ProducerOwners();
    private final ChargedPartitions charged;

    public Refuser(HeapState heap, Ledger ledger, AdmissionListener listener) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.usage = heap.usage();
        this.ledger = ledger;
        this.listener = listener;
        this.charged = new ChargedPartitions(heap.jvm().secret());
    }

    /** Returns the milliseconds that a new producer must wait to add these entries, or 0. */
    public long waitMs(Requester requester, NewEntries entries, long nowMs) {
        Plan plan = planner.current();
        Amounts amounts = ofEntries(requester, entries, plan).plus(Kind.SENSORS, requester.sensorBytes());
        return waitMs(requester, amounts, plan, nowMs);
    }

    /**
     * Returns the first entry of a transactional producer, whose disk its coordinator cannot know.
     * It counts as blocked only if all log directories of this broker are. Otherwise a leak into a
     * blocked one is refused once its entries have brought the heap to the refusal threshold.
     */
    public NewEntries entryAtCoordinator() {
        return new NewEntries(1, usage.areAllDirectoriesBlocked() ? 1 : 0);
    }

    /** Returns the log directories that take no entries now. This method allocates nothing. */
    public Set<String> blockedDirectories() {
        return usage.blockedDirectories();
    }

    /**
     * Charges a new producer for its first entries, and remembers its client for later ones. The
     * charge comes at once, because Kafka may add those entries much later.
     */
    public void admit(Requester requester, long producerId, NewEntries entries, long nowMs) {
        chargeEntries(requester, entries, requester.sensorBytes(), nowMs);
        owners.put(new Owner(producerId, requester, entries.count()));
    }

    /**
     * Returns the milliseconds that a client must wait before it creates a transactional ID, or 0.
     * The decision includes one entry and one open transaction, because the ID's producer will not
     * be checked again when it writes.
     */
    public long waitMsForTransactionalId(Requester requester, long idBytes, long nowMs) {
        Plan plan = planner.current();
        Amounts ofId = Amounts.NONE
                .plus(Kind.TRANSACTIONAL_IDS, idBytes)
                .plus(Kind.PACKED, entryAtCoordinator().limitedBy(plan) * usage.bytesPerEntry())
                .plus(Kind.TRANSACTIONS, ObjectSizes.HERE.openTransaction());
        return waitMs(requester, ofId.plus(Kind.SENSORS, requester.sensorBytes()), plan, nowMs);
    }

    public void admitTransactionalId(Requester requester, long idBytes, long nowMs) {
        Amounts ofId = Amounts.NONE.plus(Kind.TRANSACTIONAL_IDS, idBytes);
        charge(requester, ofId.plus(Kind.SENSORS, requester.sensorBytes()), nowMs);
    }

    /**
     * Whether the broker has too many open transactions, so that each opening must be admitted and
     * charged, even for a known producer.
     */
    public boolean limitsOpenings() {
        return planner.latest().rateLimitedKinds().contains(Kind.TRANSACTIONS);
    }

    /**
     * Charges these openings in this broker's logs, and returns 0. If the client must wait, it
     * charges nothing, and returns the milliseconds to wait.
     */
    public long openInLogs(Requester requester, List<Opening> openings, long nowMs) {
        return open(requester, openings, ObjectSizes.HERE.openTransaction(), 0, nowMs);
    }

    public long openInCoordinator(Requester requester, List<Opening> openings, long nowMs) {
        // A partition is charged twice: at the coordinator, and in its log. Negative partition
        // numbers keep the two apart.
        List<Opening> apart = openings.stream()
                .map(one -> new Opening(one.producerId(), one.topic(), ~one.partition()))
                .toList();
        // An open transaction also keeps its ID unpacked.
        long idBytes = usage.ids().packed() > 0 ? ObjectSizes.HERE.transactionalId() : 0;
        return open(requester, apart, ObjectSizes.HERE.partition(), idBytes, nowMs);
    }

    private long open(Requester requester, List<Opening> openings, long bytesEach, long bytesOnce, long nowMs) {
        List<Opening> uncharged =
                openings.stream().filter(one -> !charged.contains(one)).toList();
        long bytes = uncharged.isEmpty() ? 0 : bytesOnce + uncharged.size() * bytesEach;
        Amounts amounts = Amounts.NONE.plus(Kind.TRANSACTIONS, bytes);
        long waitMs = waitMs(requester, amounts, planner.current(), nowMs);
        if (waitMs == 0 && !uncharged.isEmpty()) {
            charge(requester, amounts, nowMs);
            uncharged.forEach(one -> charged.add(one, planner.policy().limits(), nowMs));
        }
        return waitMs;
    }

    /**
     * Charges a new entry to its client, if this broker has recently admitted its producer and
     * leads the partition. Other leaders charge the entries in their partitions.
     */
    public void chargeEntry(TrackedLog log, long producerId) {
        Owner owner = log.isLoading() || !planner.policy().isOn() ? null : owners.get(producerId);
        if (owner != null && brokers.replicasIfLeader(log.state()) > 0 && !owner.takePrepaid()) {
            int blocked = blockedDirectories().contains(log.state().disk()) ? 1 : 0;
            chargeEntries(owner.requester, new NewEntries(1, blocked), 0, jvm.nowMs());
        }
    }

    /**
     * Charges a recently admitted producer for the {@code VerificationStateEntry} of a
     * transactional write. It charges nothing if the producer already has an entry in this log, so
     * that a producer is charged once for each partition, not for each transaction.
     */
    public void chargeVerification(TrackedLog log, long producerId) {
        Owner owner = owners.get(producerId);
        if (owner != null && !limitsOpenings() && !log.state().producers().containsKey(producerId)) {
            Amounts amounts = Amounts.NONE.plus(Kind.TRANSACTIONS, Limits.VERIFICATION_BYTES);
            charge(owner.requester, amounts, jvm.nowMs());
        }
    }

    /**
     * Returns the bytes of new entries that a plan may limit. Each entry of a transactional
     * producer also counts as an open transaction, because the producer may leave that open.
     */
    private Amounts ofEntries(Requester requester, NewEntries entries, Plan plan) {
        long openings = requester.isTransactional() && !limitsOpenings() ? entries.count() : 0;
        return Amounts.NONE
                .plus(Kind.PACKED, entries.limitedBy(plan) * usage.bytesPerEntry())
                .plus(Kind.TRANSACTIONS, openings * ObjectSizes.HERE.openTransaction());
    }

    private long waitMs(Requester requester, Amounts amounts, Plan plan, long nowMs) {
        long waitMs = ledger.waitMs(requester, amounts, plan, nowMs);
        if (waitMs > 0) {
            listener.refused(plan.policy(), nowMs);
        }
        return waitMs;
    }

    /**
     * Charges new entries. Those for a healthy disk still count for their client, so that the log
     * can name it. But they leave the pools to the clients of a blocked disk.
     */
    private void chargeEntries(Requester requester, NewEntries entries, int sensorBytes, long nowMs) {
        Plan plan = planner.latest();
        charge(requester, ofEntries(requester, entries, plan).plus(Kind.SENSORS, sensorBytes), nowMs);
        long unlimitedBytes = (entries.count() - entries.limitedBy(plan)) * usage.bytesPerEntry();
        if (unlimitedBytes > 0) {
            Amounts unlimited = Amounts.NONE.plus(Kind.PACKED, unlimitedBytes);
            ledger.chargeAccounts(requester, unlimited, plan, nowMs);
        }
    }

    private void charge(Requester requester, Amounts amounts, long nowMs) {
        Plan plan = planner.latest();
        if (plan.policy().isOn() && amounts.of(Kind.ALL) > 0) {
            ledger.charge(requester, amounts, plan, nowMs);
        }
    }

    public void sweep(Plan plan, long nowMs) {
        ledger.sweep(plan, nowMs);
        charged.sweep(Accounts.windowMs(plan, Kind.TRANSACTIONS), nowMs);
    }
}
