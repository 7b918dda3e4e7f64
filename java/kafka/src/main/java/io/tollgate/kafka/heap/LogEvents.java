package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.snapshot.Disks;
import io.tollgate.kafka.heap.snapshot.SavedClocks;
import io.tollgate.kafka.heap.snapshot.SnapshotShares;
import io.tollgate.kafka.heap.state.Brokers;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Forgetter;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.seen.OldProducers;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What Kafka's logs tell the budget, on Kafka's own threads. Each event is counted at once, and
 * may bring a new plan.
 *
 * <p>The budget's thread does nearly all the work. But a log that is being loaded or replicated can
 * fill the heap faster than that. Then the thread that adds the entries helps.
 */
public final class LogEvents implements TrackedLog.Listener {
    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Packer packer;
    private final Forgetter forgetter;
    private final Refuser refuser;
    private final SnapshotShares shares;
    private final Disks disks;
    private final SavedClocks clocks;
    private final OldProducers oldProducers;
    private final CleanerBuffer cleanerBuffer;
    private final Runnable wakeBackgroundThread;
    private final Faults faults;
    /** The packed entries in the latest line about a load. */
    private final AtomicLong loggedEntries = new AtomicLong();
    /** Set while a thread answers DescribeProducers. */
    private final ThreadLocal<Boolean> describes = new ThreadLocal<>();

    LogEvents(
            Jvm jvm,
            Planner planner,
            Brokers brokers,
            TrackedLogs logs,
            Usage usage,
            Packer packer,
            Forgetter forgetter,
            Refuser refuser,
            SnapshotShares shares,
            Disks disks,
            SavedClocks clocks,
            OldProducers oldProducers,
            CleanerBuffer cleanerBuffer,
            Runnable wakeBackgroundThread,
            Faults faults) {
        this.jvm = jvm;
        this.planner = planner;
        this.brokers = brokers;
        this.logs = logs;
        this.usage = usage;
        this.packer = packer;
        this.forgetter = forgetter;
        this.refuser = refuser;
        this.shares = shares;
        this.disks = disks;
        this.clocks = clocks;
        this.oldProducers = oldProducers;
        this.cleanerBuffer = cleanerBuffer;
        this.wakeBackgroundThread = wakeBackgroundThread;
        this.faults = faults;
    }

    /** @param newState makes the log's map for its owner, and reads Kafka's state around it */
    public TrackedLog created(Function<ProducerMap.Owner, ProducerState> newState) {
        TrackedLog log = logs.create(newState, this);
        clocks.load(log);
        return log;
    }

    /** Kafka has loaded a log's state, and guards it with this lock from now on. */
    public void opened(TrackedLog log, Object lock, BooleanSupplier isCompacted) {
        // A constructor that calls another constructor gets here twice.
        if (log.isOpen()) {
            return;
        }
        logs.opened(log, lock, isCompacted);
        oldProducers.opened(log);
        packer.assistAfterLoad(planner.current(Phase.LOADING), log);
        disks.opened(log);
        reportLoad(log);
        if (log.size().entries() > 0) {
            wakeBackgroundThread.run();
        }
    }

    /** A broker has thousands of partitions, so only a tenfold growth gets a further line. */
    private void reportLoad(TrackedLog log) {
        long logged = loggedEntries.get();
        long all = usage.packedEntries();
        if (log.size().packedEntries() > 0 && all >= 10 * logged && loggedEntries.compareAndSet(logged, all)) {
            AgentLog.info("Tollgate has loaded " + log.size().packedEntries() + " packed entries of "
                    + log.state().topic() + "-" + log.state().partition() + ". So far the broker has " + all + ", in "
                    + StepMessages.megabytes(usage.packed()) + ". PackedEntries in JMX has the final count");
        }
    }

    public void closed(TrackedLog log) {
        logs.closed(log);
        oldProducers.closed(log);
    }

    /** Kafka has truncated a log. It holds the log's lock. */
    public void truncated(TrackedLog log, long endOffset) {
        if (log.isOpen()) {
            log.truncated(endOffset);
        }
    }

    /**
     * Kafka has added an entry. It holds the log's lock, unless it is still loading the log.
     * Packing is safe only if Kafka holds that lock from its look-up of an entry to its change.
     */
    public void added(TrackedLog log, long producerId) {
        assert log.mayChange();
        // Also in mode off, or a later mode would take a day of copied producers for active ones.
        if (log.isOpen()) {
            log.observeSyncIfDue(brokers, jvm);
        }
        Plan plan = planner.current(log.phase());
        if (!oldProducers.isOn() && !plan.policy().isOn()) {
            return;
        }
        logs.touch(log);
        long entries = log.countAdded();
        oldProducers.added(log, producerId);
        if (!plan.policy().isOn() || entries == 0) {
            return;
        }
        usage.addEntries(entries);
        refuser.chargeEntry(log, producerId);
        long packedBytes = packer.assist(plan, log);
        forgetter.assist(log, packedBytes);
        if (log.isLoading()) {
            cleanerBuffer.hold();
        }
    }

    /** Kafka looks up a packed entry, with the same lock as in {@link #added}. */
    @Override
    public boolean willUnpack(TrackedLog log) {
        try {
            assert log.mayChange();
            usage.addUnpack();
            Plan plan = planner.current(log.phase());
            if (plan.policy().isOn()) {
                logs.touch(log);
                log.count();
                packer.assist(plan, log);
            }
            return plan.canGrowUnpackedLimit();
        } catch (Throwable e) {
            // The map calls this within Kafka's own code, so no advice would catch it.
            faults.add(e);
            return false;
        }
    }

    /** This thread answers DescribeProducers, or is done with that. */
    public void describes(boolean isAnswering) {
        if (isAnswering) {
            describes.set(true);
        } else {
            describes.remove();
        }
    }

    @Override
    public int maxListed() {
        return describes.get() == null ? Integer.MAX_VALUE : shares.maxListed();
    }

    /**
     * Kafka takes an entry for expired, by the time of its record. At a start it then never adds
     * the entry, although its producer may be running.
     */
    public void expired(TrackedLog log, long producerId) {
        if (log.isLoading()) {
            oldProducers.record(log, producerId);
        }
    }

    /** Kafka is about to remove a log's expired entries. It holds the log's lock. */
    public void willExpire(TrackedLog log, long nowMs) {
        assert log.mayChange();
        log.state().producers().beginExpiry(nowMs, log.state().expirationMs());
    }

    /** Kafka has removed a log's expired entries. It holds the log's lock. */
    public void hasExpired(TrackedLog log) {
        log.state().producers().endExpiry();
        if (!log.isOpen()) {
            return;
        }
        long entries = log.count().entries();
        // An entry that was forgotten is still in its snapshot.
        if (!log.state().producers().hasForgotten()) {
            shares.expired(log.state(), entries);
        }
        disks.cleanLater(log);
    }

    /**
     * A transactional batch needs a verification. Kafka holds the log's lock.
     *
     * @param isNew false if an earlier request has left it
     */
    public void verifies(TrackedLog log, long producerId, boolean isNew) {
        assert log.mayChange();
        if (!log.isOpen() || !planner.policy().isOn()) {
            return;
        }
        if (isNew) {
            refuser.chargeVerification(log, producerId);
        } else {
            log.verifications().reuse(producerId, jvm.nowMs());
        }
        countTransactions(log);
    }

    /** A transaction has begun in a log. Kafka holds its lock, unless it is still loading it. */
    public void began(TrackedLog log) {
        assert log.mayChange();
        if (log.isOpen() && planner.policy().isOn()) {
            countTransactions(log);
            log.observeSyncIfDue(brokers, jvm);
            forgetter.assist(log, log.addBegun());
        }
    }

    /** They cannot be packed, and one request can bring hundreds, so the next tick is too late. */
    private void countTransactions(TrackedLog log) {
        log.count();
        planner.check();
    }

    /**
     * Whether Kafka has to replay this many batches in slices. The answer does not depend on the
     * free heap, because any number of other threads may be about to replay, too.
     */
    public boolean needsSlices(TrackedLog log, long batches) {
        return batches > SlicedRecords.BATCHES
                && planner.latest(log.phase()).policy().allows(Capability.PACK);
    }
}
