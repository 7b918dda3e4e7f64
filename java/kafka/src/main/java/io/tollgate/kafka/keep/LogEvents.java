package io.tollgate.kafka.keep;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.broker.SlicedRecords;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.disk.Storage;
import io.tollgate.kafka.keep.list.ProducerLists;
import io.tollgate.kafka.keep.load.CleanerBuffer;
import io.tollgate.kafka.keep.pack.Packer;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.state.BackgroundThread;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.store.map.ProducerMap;
import io.tollgate.kafka.store.run.RunPool;
import java.io.IOException;
import java.nio.file.Path;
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
public final class LogEvents implements TrackedLog.Callbacks {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final BackgroundThread thread;
    private final Faults faults;
    private final KeepListener listener;
    private final Packer packer;
    private final Storage storage;
    private final ProducerLists lists;
    private final CleanerBuffer cleanerBuffer;

    LogEvents(
            HeapState heap,
            KeepListener listener,
            Packer packer,
            Storage storage,
            ProducerLists lists,
            CleanerBuffer cleanerBuffer) {
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.thread = heap.thread();
        this.faults = heap.faults();
        this.listener = listener;
        this.packer = packer;
        this.storage = storage;
        this.lists = lists;
        this.cleanerBuffer = cleanerBuffer;
    }

    /** Prepares the disk for Kafka's load of the log in this directory. */
    public void willLoad(Path directory) {
        storage.willLoad(directory);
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
        listener.logOpened(log);
        packer.assistAfterLoad(planner.current(Phase.LOADING), log);
        storage.opened(log);
        listener.logSettled(log);
        if (log.size().entries() > 0) {
            thread.wake();
        }
    }

    public void closed(TrackedLog log) {
        logs.closed(log);
        listener.logClosed(log);
    }

    /** Handles the truncation of a log. The caller holds the log's lock. */
    public void truncated(TrackedLog log, long endOffset) {
        if (log.isOpen()) {
            log.times().truncated(endOffset);
        }
    }

    /**
     * Handles an entry that Kafka has added to a log. It updates the usage, tells the listener,
     * and assists if the background thread is behind.
     *
     * <p>The caller must hold the log's lock, unless the log is still loading. That lock keeps the
     * agent from packing an entry between Kafka's lookup of it and Kafka's change to it.
     */
    public void added(TrackedLog log, long producerId) {
        assert log.mayChange();
        Plan plan = planner.current(log.phase());
        if (!listener.wantsEntries() && !plan.policy().isOn()) {
            return;
        }
        logs.touch(log);
        long entries = log.countAdded();
        listener.entryAdded(log, producerId);
        if (!plan.policy().isOn() || entries == 0) {
            return;
        }
        usage.addEntries(entries);
        assist(plan, log);
        if (log.isLoading()) {
            cleanerBuffer.hold();
        }
    }

    private void assist(Plan plan, TrackedLog log) {
        if (packer.assist(plan, log) > 0) {
            storage.mover().assist(log);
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
        return storage.storeFiles().pool();
    }

    @Override
    public void storeFailed(TrackedLog log, IOException cause) {
        listener.storeFailed(log, cause);
    }

    /**
     * Handles an entry that Kafka drops as expired while it loads a log. Kafka goes by the record's
     * timestamp, so the producer may still be running.
     */
    public void expired(TrackedLog log, long producerId) {
        if (log.isLoading()) {
            listener.entryExpiredInLoad(log, producerId);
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
        storage.hasExpired(log);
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
            listener.verificationAdded(log, producerId);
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
