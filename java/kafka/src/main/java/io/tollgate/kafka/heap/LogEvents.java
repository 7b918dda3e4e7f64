package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.seen.OldProducers;
import java.util.function.BooleanSupplier;

/**
 * What Kafka's logs tell the budget, on Kafka's own threads. Each event is counted at once, and
 * may bring a new plan. A log is named by Kafka's object that manages its producer state.
 *
 * <p>The budget's thread does nearly all the work. But a log that is being loaded or replicated can
 * fill the heap faster than that. Then the thread that adds the entries helps.
 */
public final class LogEvents {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Packer packer;
    private final Forgetter forgetter;
    private final Refuser refuser;
    private final SnapshotShares shares;
    private final Disks disks;
    private final OldProducers oldProducers;
    private final Runnable wakeBudget;

    LogEvents(
            Jvm jvm,
            Planner planner,
            TrackedLogs logs,
            Usage usage,
            Packer packer,
            Forgetter forgetter,
            Refuser refuser,
            SnapshotShares shares,
            Disks disks,
            OldProducers oldProducers,
            Runnable wakeBudget) {
        this.jvm = jvm;
        this.planner = planner;
        this.logs = logs;
        this.usage = usage;
        this.packer = packer;
        this.forgetter = forgetter;
        this.refuser = refuser;
        this.shares = shares;
        this.disks = disks;
        this.oldProducers = oldProducers;
        this.wakeBudget = wakeBudget;
    }

    /** Kafka has loaded a log's state, and guards it with this lock from now on. */
    public void opened(Object manager, Object lock, BooleanSupplier isCompacted) {
        // A constructor that calls another constructor gets here twice.
        boolean isNew = logs.ifOpen(manager) == null;
        TrackedLog log = logs.opened(manager, lock, isCompacted);
        oldProducers.opened(manager, log);
        packer.helpAfterLoad(planner.current(Phase.LOADING), log);
        disks.opened(log);
        if (isNew && log.size().packedEntries() > 0) {
            AgentLog.info("Tollgate has loaded " + log.size().packedEntries() + " packed entries of "
                    + log.state().topic() + "-" + log.state().partition() + ". The broker now has "
                    + usage.packedEntries() + ", in " + StepMessages.megabytes(usage.packed()));
        }
        if (log.size().entries() > 0) {
            wakeBudget.run();
        }
    }

    /** The one for what Kafka adds to this log now. */
    private Plan planFor(Object manager) {
        return planner.current(logs.ifOpen(manager) != null ? Phase.RUNNING : Phase.LOADING);
    }

    public void closed(Object manager) {
        logs.closed(manager);
        oldProducers.closed(manager);
    }

    /** Kafka truncates a log. It holds the log's lock. */
    public void truncated(Object manager, long endOffset) {
        TrackedLog log = logs.ifOpen(manager);
        if (log != null) {
            log.truncated(endOffset);
        }
    }

    /** Kafka has added an entry. It holds the log's lock, unless it is still loading the log. */
    public void added(Object manager, long producerId) {
        assert holdsLock(manager);
        Plan plan = planFor(manager);
        if (!oldProducers.isOn() && !plan.policy().isOn()) {
            return;
        }
        TrackedLog log = logs.of(manager);
        long entries = log.countAdded();
        oldProducers.added(log, producerId);
        if (!plan.policy().isOn() || entries == 0) {
            return;
        }
        usage.addEntries(entries);
        refuser.chargeEntry(log, producerId);
        packer.help(plan, log);
        forgetter.help(plan, log);
    }

    /**
     * Kafka looks up a packed entry, with the same lock as in {@link #added}.
     *
     * @return whether that makes room for the entry
     */
    public boolean willUnpack(Object manager) {
        assert holdsLock(manager);
        usage.addUnpacking();
        Plan plan = planFor(manager);
        if (plan.policy().isOn()) {
            TrackedLog log = logs.of(manager);
            log.count();
            packer.help(plan, log);
        }
        return plan.growsWithUse();
    }

    /** A part of a snapshot has brought so many packed entries. */
    void loadedPacked(TrackedLog log, long entries) {
        usage.addEntries(entries);
        forgetter.help(planner.current(log.isLoading() ? Phase.LOADING : Phase.RUNNING), log);
    }

    /** @param newlyPacked the entries that were not packed on the disk, and are now */
    void loadedSnapshot(TrackedLog log, long newlyPacked) {
        packer.report(usage.all() + newlyPacked * Limits.ENTRY_BYTES, newlyPacked);
        if (!log.isLoading()) {
            oldProducers.loaded(log);
        }
    }

    /**
     * Kafka takes an entry for expired, by the time of its record. At a start it then never adds
     * the entry, although its producer may be running.
     */
    public void expired(Object manager, long producerId) {
        if (oldProducers.isOn()) {
            expiredAtLoad(logs.of(manager), producerId);
        }
    }

    void expiredAtLoad(TrackedLog log, long producerId) {
        if (log.isLoading()) {
            oldProducers.record(log, producerId);
        }
    }

    /** Kafka is about to remove a log's expired entries. It holds the log's lock. */
    public void willExpire(Object manager, long nowMs) {
        assert holdsLock(manager);
        ProducerState state = logs.stateOf(manager);
        state.producers().beginExpiry(nowMs, state.expirationMs());
    }

    /** Kafka has removed a log's expired entries. It holds the log's lock. */
    public void hasExpired(Object manager) {
        TrackedLog log = logs.ifOpen(manager);
        if (log == null) {
            return;
        }
        long entries = log.count().entries();
        // An entry that was forgotten is still in its snapshot.
        if (!log.state().producers().hasForgotten()) {
            shares.expired(log.state(), entries);
        }
        disks.tidy(log);
    }

    /**
     * A transactional batch needs a verification. Kafka holds the log's lock.
     *
     * @param isNew false if an earlier request has left it
     */
    public void verifies(Object manager, long producerId, boolean isNew) {
        assert holdsLock(manager);
        TrackedLog log = logs.ifOpen(manager);
        if (log == null || !planner.policy().isOn()) {
            return;
        }
        if (isNew) {
            refuser.chargeVerification(log, producerId);
        } else {
            log.reverified(producerId, jvm.nowMs());
        }
        countTransactions(log);
    }

    /** A transaction has begun in a log. Kafka holds its lock, unless it is still loading it. */
    public void began(Object manager) {
        assert holdsLock(manager);
        TrackedLog log = logs.ifOpen(manager);
        if (log != null && planner.policy().isOn()) {
            countTransactions(log);
        }
    }

    /** They cannot be packed, and one request can bring hundreds, so the next tick is too late. */
    private void countTransactions(TrackedLog log) {
        log.count();
        planner.check();
    }

    /**
     * Packing is safe only if Kafka holds this lock from its look-up of an entry to its change. A
     * log that is not open has none.
     */
    private boolean holdsLock(Object manager) {
        TrackedLog log = logs.ifOpen(manager);
        return log == null || log.mayChange();
    }

    /** Whether Kafka must not hold so many further entries at once. */
    public boolean isTooMuchAtOnce(Object manager, long entries) {
        return packer.isTooMuchAtOnce(planFor(manager), entries);
    }

    /** Also of a log that is being loaded or closed. */
    public ProducerState stateOf(Object manager) {
        return logs.stateOf(manager);
    }
}
