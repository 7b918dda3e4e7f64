package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.LeftOut;
import io.tollgate.kafka.store.map.ProducerMap;
import io.tollgate.kafka.store.run.RunPool;
import io.tollgate.kafka.store.run.StoreException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The agent's state for one of Kafka's logs. It follows the log from loading to closing, and
 * measures its producer state (its <i>size</i>). {@link LogPacking} changes that state, and
 * {@link LogTimes} tells its age.
 *
 * <p>It is the {@link ProducerMap.Owner} of the map in which Kafka keeps the log's entries, so the
 * agent can reach it from Kafka's own objects.
 *
 * <p>A thread takes locks in this order, and never holds the same kind of lock for two logs:
 * Kafka's lock of the log, the monitor of its {@link PackedFolder}, this object's monitor, that of
 * the map, and that of the map's store. {@code make test-schedules} checks that under random orders
 * of the threads.
 */
public final class TrackedLog implements ProducerMap.Owner, ReadableLog {
    /**
     * The stages of a log's life. Only a log that is loading or open counts against the heap
     * budget.
     */
    public enum Stage {
        /**
         * The log's load has not begun, or Kafka has abandoned it. A recovery abandons one load for
         * each segment.
         */
        CREATED,
        /**
         * A thread is loading the log. Kafka has no lock for it yet, so only that thread may change
         * it.
         */
        LOADING,
        OPEN,
        /** The log is closed. Kafka may still use it for a moment, to take its last snapshot. */
        CLOSED
    }

    /**
     * Answers the calls that this log gets as a {@link ProducerMap.Owner}. It decides how many
     * entries stay unpacked, and how many DescribeProducers lists.
     */
    public interface Callbacks {
        boolean willUnpack(TrackedLog log);

        int maxListed(TrackedLog log);

        RunPool runPool();

        /** Hears of the first failure of the log's store. */
        void storeFailed(TrackedLog log, IOException cause);
    }

    private static final int LOADED_BETWEEN_COUNTS = 128;

    /** The log's sequence number, in the order of creation. */
    final long number;

    private final Usage usage;
    private final Callbacks callbacks;
    private final ProducerState state;
    private final PackedFolder folder;
    private final Verifications verifications;
    private final EndedInLog ended;
    private final LogTimes times;
    private final LogPacking packing;

    /**
     * The current stage. Write {@link #lock}, {@link #failDirectory} and {@link #loader} first,
     * because this volatile field publishes them.
     */
    @GuardedBy("this")
    private volatile Stage stage = Stage.CREATED;
    /** Kafka's lock of the log once it is open, and a placeholder until then. */
    @GuardedBy("this")
    private volatile Object lock = new Object();

    /** Takes the log's directory offline. It does nothing until the log is open. */
    @GuardedBy("this")
    private volatile Consumer<IOException> failDirectory = cause -> {};

    /** The first failure of the log's store, or null. */
    private final AtomicReference<IOException> failure = new AtomicReference<>();

    /** The thread that is loading the log, or null. */
    @GuardedBy("this")
    private volatile Thread loader;

    /**
     * The log's size at its latest measurement. The totals in {@link #usage} include this value.
     */
    @GuardedBy("this")
    private volatile Size size = Size.NOTHING;

    /** The ended transactions of this log that the total in {@link #usage} includes. */
    @GuardedBy("this")
    private int countedEnded;

    @GuardedBy(GuardedBy.LOG_LOCK)
    private long uncounted;

    /**
     * Begins to track a log that Kafka is about to load.
     *
     * @param newState a factory for the agent's wrapper of Kafka's {@code ProducerStateManager}. It
     *     gets this object
     */
    TrackedLog(
            long number,
            Function<ProducerMap.Owner, ProducerState> newState,
            Usage usage,
            Callbacks callbacks,
            Runnable pause) {
        this.number = number;
        this.usage = usage;
        this.callbacks = callbacks;
        this.state = newState.apply(this);
        this.folder = new PackedFolder(state::directory);
        this.verifications = new Verifications(state);
        this.ended = new EndedInLog(state);
        this.times = new LogTimes(this);
        this.packing = new LogPacking(this, pause);
    }

    /** Notes that the current thread begins to load the log. */
    public synchronized void beginLoad() {
        loader = Thread.currentThread();
        stage = Stage.LOADING;
    }

    /**
     * Removes the log from the broker's totals if its load was given up, because its thread has
     * moved on to another log or has ended.
     */
    synchronized void abandonLoad() {
        if (stage == Stage.LOADING) {
            // Kafka just drops the temporary state of a recovery.
            state.producers().store().close();
            enter(Stage.CREATED);
        }
    }

    /**
     * Notes that Kafka has finished loading the log.
     *
     * @param kafkasLock the lock that Kafka holds while it changes the log's producer state
     * @param failsDirectory takes the log's directory offline
     */
    public synchronized void open(Object kafkasLock, Consumer<IOException> failsDirectory) {
        lock = kafkasLock;
        failDirectory = failsDirectory;
        enter(Stage.OPEN);
        if (hasFailed()) {
            failDirectory.accept(failure.get());
        }
    }

    /**
     * Removes the log from the broker's totals, and stops all work on the agent's files for it.
     * Those files stay on disk.
     */
    void close() {
        folder.close();
        enter(Stage.CLOSED);
    }

    private synchronized void enter(Stage next) {
        loader = null;
        stage = next;
        count();
    }

    public Stage stage() {
        return stage;
    }

    public boolean isOpen() {
        return stage == Stage.OPEN;
    }

    /** Whether Kafka has not finished loading the log. */
    @Override
    public boolean isLoading() {
        Stage now = stage;
        return now == Stage.CREATED || now == Stage.LOADING;
    }

    public Phase phase() {
        return isLoading() ? Phase.LOADING : Phase.RUNNING;
    }

    @Override
    public boolean willUnpack() {
        return callbacks.willUnpack(this);
    }

    @Override
    public int maxListed() {
        return callbacks.maxListed(this);
    }

    @Override
    public RunPool runPool() {
        return callbacks.runPool();
    }

    /**
     * Fails the log's directory, as an error in one of Kafka's own files would. A file that was
     * closed with its log is no such error, and fails only the request that reads it.
     */
    @Override
    public RuntimeException failed(IOException cause) {
        if (!(cause instanceof ClosedChannelException) && failure.compareAndSet(null, cause)) {
            state.producers().fail(cause);
            callbacks.storeFailed(this, cause);
            failDirectory.accept(cause);
        }
        return Faults.exempt(isLoading() ? new StoreException(cause) : state.storageError(cause));
    }

    /** Whether the log's store has failed, so that its directory goes offline. */
    public boolean hasFailed() {
        return failure.get() != null;
    }

    @Override
    public ProducerState state() {
        return state;
    }

    public long entries() {
        return size.entries();
    }

    public PackedFolder folder() {
        return folder;
    }

    public EndedInLog ended() {
        return ended;
    }

    public Verifications verifications() {
        return verifications;
    }

    public LogTimes times() {
        return times;
    }

    public LogPacking packing() {
        return packing;
    }

    public LeftOut leftOut() {
        synchronized (lock) {
            return state.producers().leftOut();
        }
    }

    /** Returns Kafka's lock of the log once it is open, and a placeholder until then. */
    Object lock() {
        return lock;
    }

    public void withLock(Runnable action) {
        synchronized (lock) {
            action.run();
        }
    }

    /** Changes a file of the log while holding Kafka's lock. */
    public void changeWithLock(PackedFolder.Change<?> change) throws IOException {
        synchronized (lock) {
            change.make();
        }
    }

    /**
     * Whether the current thread may change the log's entries, for assertions. While the log loads,
     * only the loading thread may. While it is open, only a thread that holds its lock may.
     */
    public boolean mayChange() {
        return switch (stage) {
            case LOADING -> Thread.currentThread() == loader;
            case OPEN -> Thread.holdsLock(lock);
            case CREATED, CLOSED -> true;
        };
    }

    /** Returns the log's size at its latest measurement. This method takes no lock. */
    public Size size() {
        return size;
    }

    /**
     * Measures the log's state, updates the broker's {@link Usage}, and returns the new size. The
     * caller need not hold Kafka's lock of the log.
     */
    public synchronized Size count() {
        boolean counts = stage == Stage.LOADING || stage == Stage.OPEN;
        Size counted = counts ? Size.of(state, verifications.reused()) : Size.NOTHING;
        usage.replace(size, counted);
        size = counted;
        int excessEnded = counts ? ended.excess() : 0;
        usage.addEndedTransactions(excessEnded - countedEnded);
        countedEnded = excessEnded;
        return counted;
    }

    /**
     * Updates the log's size after Kafka has added an entry. To keep startup fast, a large log that
     * is loading is updated only once for 128 entries.
     *
     * @return the number of entries that were added since the last update, or 0 if this call has
     *     skipped the update
     */
    public long countAdded() {
        uncounted++;
        if (isLoading() && uncounted < LOADED_BETWEEN_COUNTS && size.entries() >= LogPacking.SLICE) {
            return 0;
        }
        count();
        long counted = uncounted;
        uncounted = 0;
        return counted;
    }

    /** Returns an immutable copy of the log's entries. The caller must hold no other log's lock. */
    @Override
    public ImmutableEntries freeze() {
        synchronized (lock) {
            return state.producers().freeze();
        }
    }
}
