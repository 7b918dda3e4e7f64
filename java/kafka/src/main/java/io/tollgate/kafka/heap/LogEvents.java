package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.snapshot.Disks;
import io.tollgate.kafka.heap.snapshot.Mover;
import io.tollgate.kafka.heap.snapshot.StoreFiles;
import io.tollgate.kafka.heap.state.BackgroundThread;
import io.tollgate.kafka.heap.state.HeapState;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.heap.steps.Refuser;
import io.tollgate.kafka.heap.steps.StepMessages;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.RunPool;
import io.tollgate.kafka.seen.OldProducers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Receives the events of Kafka's logs, such as a new entry or a truncation, on Kafka's own threads.
 * Each event updates the totals of producer state ({@link Usage}) at once. A large change also
 * renews the {@link Plan}, which says what to pack, move to disk and refuse.
 *
 * <p>The background thread does nearly all packing and moving. But a log that is being loaded or
 * replicated can fill the heap faster than that thread frees it. Then the thread that adds the
 * entries <i>assists</i>: it packs and moves entries too.
 */
public final class LogEvents implements TrackedLog.Listener {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final Packer packer;
    private final Mover mover;
    private final Refuser refuser;
    private final ProducerLists lists;
    private final Disks disks;
    private final StoreFiles storeFiles;
    private final OldProducers oldProducers;
    private final CleanerBuffer cleanerBuffer;
    private final BackgroundThread thread;
    private final Faults faults;
    /** The broker's total of packed entries when {@link #reportLoad} last wrote a message. */
    private final AtomicLong loggedEntries = new AtomicLong();

    LogEvents(
            HeapState heap,
            Packer packer,
            Mover mover,
            Refuser refuser,
            ProducerLists lists,
            Disks disks,
            StoreFiles storeFiles,
            OldProducers oldProducers,
            CleanerBuffer cleanerBuffer) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.packer = packer;
        this.mover = mover;
        this.refuser = refuser;
        this.lists = lists;
        this.disks = disks;
        this.storeFiles = storeFiles;
        this.oldProducers = oldProducers;
        this.cleanerBuffer = cleanerBuffer;
        this.thread = heap.thread();
        this.faults = heap.faults();
    }

    /** Prepares the disk for Kafka's load of the log in this directory. */
    public void willLoad(Path directory) {
        storeFiles.willLoad(directory);
        disks.willLoad(directory);
    }

    /**
     * Begins to track a log whose {@code ProducerStateManager} Kafka has just created.
     *
     * @param newState a factory for the agent's wrapper of that manager. It gets the new {@link
     *     TrackedLog}
     */
    public TrackedLog created(Function<ProducerMap.Owner, ProducerState> newState) {
        return logs.create(newState, this);
    }

    /**
     * Handles a log whose producer state Kafka has finished loading.
     *
     * @param lock the lock with which Kafka guards that state from now on
     * @param failDirectory takes the log's directory offline
     */
    public void opened(TrackedLog log, Object lock, Consumer<IOException> failDirectory) {
        // If one constructor of the log calls another, the hook runs twice.
        if (log.isOpen()) {
            return;
        }
        logs.opened(log, lock, failDirectory);
        oldProducers.opened(log);
        packer.assistAfterLoad(planner.current(Phase.LOADING), log);
        mover.assistAfterLoad(log);
        storeFiles.opened(log);
        disks.opened(log);
        reportLoad(log);
        if (log.size().entries() > 0) {
            thread.wake();
        }
    }

    /**
     * Writes a message that a partition was loaded with packed entries. A broker has thousands of
     * partitions, so the next message comes only when its total of packed entries has grown
     * tenfold.
     */
    private void reportLoad(TrackedLog log) {
        long logged = loggedEntries.get();
        long all = usage.packedEntries();
        if (log.size().packedEntries() > 0 && all >= 10 * logged && loggedEntries.compareAndSet(logged, all)) {
            AgentLog.info("Tollgate has loaded " + log.size().packedEntries() + " packed entries of "
                    + log.state().topic() + "-" + log.state().partition() + ". So far the broker has " + all + ", in "
                    + StepMessages.megabytes(usage.packed()) + " of heap. PackedEntries in JMX has the final count");
        }
    }

    public void closed(TrackedLog log) {
        logs.closed(log);
        oldProducers.closed(log);
    }

    /** Handles the truncation of a log. The caller holds the log's lock. */
    public void truncated(TrackedLog log, long endOffset) {
        if (log.isOpen()) {
            log.times().truncated(endOffset);
        }
    }

    /**
     * Handles an entry that Kafka has added to a log. It updates the usage, attributes the entry to
     * its client, and assists if the background thread is behind.
     *
     * <p>The caller must hold the log's lock, unless the log is still loading. That lock keeps the
     * agent from packing an entry between Kafka's lookup of it and Kafka's change to it.
     */
    public void added(TrackedLog log, long producerId) {
        assert log.mayChange();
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
        assist(plan, log);
        if (log.isLoading()) {
            cleanerBuffer.hold();
        }
    }

    private void assist(Plan plan, TrackedLog log) {
        if (packer.assist(plan, log) > 0) {
            mover.assist(log);
        }
    }

    /**
     * Handles Kafka's lookup of a packed entry, just before that entry is unpacked. If too many
     * entries are unpacked, it packs others. The caller holds the log's lock, unless the log is
     * still loading.
     *
     * @return whether the heap has space to keep one more entry unpacked. If not, this entry is the
     *     first to be packed again
     */
    @Override
    public boolean willUnpack(TrackedLog log) {
        try {
            assert log.mayChange();
            usage.addUnpack();
            Plan plan = planner.current(log.phase());
            if (plan.policy().isOn()) {
                logs.touch(log);
                log.count();
                assist(plan, log);
            }
            return plan.canGrowUnpackedLimit();
        } catch (Throwable e) {
            // The map calls this method from within Kafka's own code, where no hook catches errors.
            faults.add(e);
            return false;
        }
    }

    @Override
    public int maxListed(TrackedLog log) {
        return lists.maxListed(log);
    }

    @Override
    public RunPool runPool() {
        return storeFiles.pool();
    }

    /**
     * Handles an entry that Kafka drops as expired while it loads a log. Kafka goes by the record's
     * timestamp, so the producer may still be running. The agent remembers its ID, so that its next
     * write is not refused as that of a new producer.
     */
    public void expired(TrackedLog log, long producerId) {
        if (log.isLoading()) {
            oldProducers.record(log, producerId);
        }
    }

    /**
     * Removes a log's expired packed entries, just before Kafka removes the unpacked ones. The
     * caller holds the log's lock.
     */
    public void willExpire(TrackedLog log, long nowMs) {
        assert log.mayChange();
        log.state().producers().beginExpiry(nowMs, log.state().expirationMs());
    }

    /**
     * Updates a log's size, and schedules the cleaning of its files of packed entries, after Kafka
     * has removed its expired entries. The caller holds the log's lock.
     */
    public void hasExpired(TrackedLog log) {
        log.state().producers().endExpiry();
        if (!log.isOpen()) {
            return;
        }
        log.count();
        storeFiles.tidyLater(log);
        disks.cleanLater(log);
    }

    /**
     * Counts the {@code VerificationStateEntry} that a log keeps for a transactional write while
     * the coordinator checks it. The caller holds the log's lock.
     *
     * @param isNew false if an earlier request has left that verification entry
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

    /**
     * Counts a transaction that has begun in a log. The caller holds the log's lock, unless the log
     * is still loading.
     */
    public void began(TrackedLog log) {
        assert log.mayChange();
        if (log.isOpen() && planner.policy().isOn()) {
            countTransactions(log);
        }
    }

    /**
     * Measures a log's transaction state at once, and renews the plan if that state has grown much.
     * Transactions cannot be packed, and one request can open hundreds, so the background thread
     * would be too late.
     */
    private void countTransactions(TrackedLog log) {
        log.count();
        planner.check();
    }

    /**
     * Whether Kafka must replay these record batches in small slices, so that entries can be packed
     * in between. That is so for every large replay while packing is allowed, even if the heap is
     * empty now: other threads may be about to replay too.
     */
    public boolean needsSlices(TrackedLog log, long batches) {
        return batches > SlicedRecords.BATCHES && mayPack(log);
    }

    /** Whether the mode lets the agent pack this log's state. */
    private boolean mayPack(TrackedLog log) {
        return planner.latest(log.phase()).policy().allows(Capability.PACK);
    }
}
