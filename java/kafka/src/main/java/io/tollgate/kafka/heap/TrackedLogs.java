package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * All producer state in this JVM, by Kafka's object that manages it.
 *
 * <p>Kafka loads a log's state before the log and its lock exist. Only the loading thread may touch
 * the state until then. That thread fills one state at a time. After a crash it first fills and
 * drops one for each segment.
 *
 * <p>Bounded: one item for each open log and each living thread.
 */
final class TrackedLogs {
    private record Loading(Object manager, TrackedLog log) {}

    private final Function<Object, ProducerState> states;
    private final Usage usage;
    private final Runnable pause;
    private final Map<Object, TrackedLog> open = new ConcurrentHashMap<>();
    private final Map<Thread, Loading> loading = new ConcurrentHashMap<>();
    /** Kafka may still use a log for a moment while it closes it. That is no load. */
    private final Set<Object> closed = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** @param pause see {@link Jvm#pause} */
    TrackedLogs(Function<Object, ProducerState> states, Usage usage, Runnable pause) {
        this.states = states;
        this.usage = usage;
        this.pause = pause;
    }

    TrackedLog opened(Object manager, Object lock, BooleanSupplier isCompacted) {
        TrackedLog log = TrackedLog.open(states.apply(manager), usage, lock, isCompacted, pause);
        endLoading(Thread.currentThread());
        log.count();
        // A constructor that calls another constructor gets here twice.
        release(open.put(manager, log));
        return log;
    }

    void closed(Object manager) {
        closed.add(manager);
        release(open.remove(manager));
    }

    private void endLoading(Thread thread) {
        Loading ended = loading.remove(thread);
        if (ended != null) {
            ended.log.release();
        }
    }

    private static void release(TrackedLog log) {
        if (log != null) {
            log.release();
        }
    }

    /** @return null unless the log is open */
    TrackedLog ifOpen(Object manager) {
        return open.get(manager);
    }

    /** The open log, or else the one that this thread is loading. A closed one holds nothing. */
    TrackedLog of(Object manager) {
        TrackedLog log = open.get(manager);
        if (log != null) {
            return log;
        }
        if (!isLoading(manager)) {
            if (closed.contains(manager)) {
                TrackedLog uncounted = TrackedLog.open(states.apply(manager), usage, new Object(), () -> true, pause);
                uncounted.release();
                return uncounted;
            }
            endLoading(Thread.currentThread());
            loading.put(Thread.currentThread(), new Loading(manager, TrackedLog.loading(states.apply(manager), usage)));
        }
        return loading.get(Thread.currentThread()).log;
    }

    boolean isLoading(Object manager) {
        Loading current = loading.get(Thread.currentThread());
        return current != null && current.manager == manager;
    }

    /** Also of a log that is being closed. */
    ProducerState stateOf(Object manager) {
        TrackedLog log = open.get(manager);
        return log != null ? log.state() : states.apply(manager);
    }

    /** The logs that any thread may change, if it holds no log's lock. */
    Collection<TrackedLog> open() {
        return open.values();
    }

    List<TrackedLog> loading() {
        // A load that fails never ends with an open log.
        loading.keySet().stream().filter(thread -> !thread.isAlive()).forEach(this::endLoading);
        return loading.values().stream().map(Loading::log).toList();
    }

    /** Also those that are being loaded. */
    List<TrackedLog> all() {
        List<TrackedLog> all = new ArrayList<>(open.values());
        all.addAll(loading());
        return all;
    }
}
