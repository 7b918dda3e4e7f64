package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The logs that count against the heap budget: those that are open, and those that are loading.
 *
 * <p>Kafka loads a log's producer state before the log and its lock exist. There is no event for
 * the end of every load: after a crash, Kafka loads a temporary state for each segment, and just
 * drops it. But a thread loads only one state at a time. So when a thread begins a load, this class
 * ends that thread's previous one.
 *
 * <p>Bounded: the open logs, and one loading log for each living thread.
 */
public final class TrackedLogs {
    private final Usage usage;
    private final Runnable pause;
    private final AtomicLong made = new AtomicLong();
    /** The open logs, in the order of their creation, so that tests are deterministic. */
    private final Set<TrackedLog> open = new ConcurrentSkipListSet<>(Comparator.comparingLong(log -> log.number));

    private final Map<Thread, TrackedLog> loading = new ConcurrentHashMap<>();

    /**
     * Creates an empty list of logs.
     *
     * @param pause sleeps for a moment. Packing calls it between two holds of a log's lock, so that
     *     a waiting append gets that lock; see {@link Jvm#pause}
     */
    public TrackedLogs(Usage usage, Runnable pause) {
        this.usage = usage;
        this.pause = pause;
    }

    public TrackedLog create(Function<ProducerMap.Owner, ProducerState> newState, TrackedLog.Callbacks callbacks) {
        return new TrackedLog(made.incrementAndGet(), newState, usage, callbacks, pause);
    }

    /**
     * Notes that the current thread changes a log's entries. If the log is neither loading nor open
     * yet, that begins its load, and ends the thread's previous one.
     */
    public void touch(TrackedLog log) {
        if (log.stage() == TrackedLog.Stage.CREATED) {
            abandonLoad(Thread.currentThread());
            log.beginLoad();
            loading.put(Thread.currentThread(), log);
        }
    }

    public void opened(TrackedLog log, Object lock, Consumer<IOException> failDirectory) {
        log.open(lock, failDirectory);
        // End the load first, so that the log is never listed as both loading and open.
        abandonLoad(Thread.currentThread());
        open.add(log);
    }

    public void closed(TrackedLog log) {
        log.close();
        open.remove(log);
    }

    private void abandonLoad(Thread thread) {
        TrackedLog log = loading.remove(thread);
        if (log != null) {
            log.abandonLoad();
        }
    }

    /**
     * Returns the open logs. A caller that locks them must not hold any log's lock already, or it
     * could deadlock.
     */
    public Collection<TrackedLog> open() {
        return open;
    }

    public List<TrackedLog> loading() {
        // A thread whose load has failed never opens its log.
        loading.keySet().stream().filter(thread -> !thread.isAlive()).forEach(this::abandonLoad);
        return List.copyOf(loading.values());
    }

    /** Returns the open logs and those that are loading. */
    public List<TrackedLog> all() {
        List<TrackedLog> all = new ArrayList<>(open);
        all.addAll(loading());
        return all;
    }
}
