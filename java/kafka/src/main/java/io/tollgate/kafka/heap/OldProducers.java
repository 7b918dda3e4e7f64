package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.pack.Frozen;
import io.tollgate.kafka.pack.PackedEntry;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Knows which producers this broker has had, so that they are neither charged nor refused as new.
 * {@link SeenProducers} remembers them. To tell it of an entry takes longer than to load the entry.
 * So a large log is recorded after its load, and is itself asked until then.
 */
final class OldProducers {
    /** So many entries of a log are recorded while it loads. */
    private static final int RECORDED_AT_LOAD = 4_096;
    /** The budget's thread records so many at once, and then sees to its other work. */
    private static final int RECORDED_IN_TICK = 32_768;

    private final Jvm jvm;
    private final TrackedLogs logs;
    /** Open logs with entries that were not recorded. */
    private final Set<TrackedLog> backlog = ConcurrentHashMap.newKeySet();
    /** Null in mode off, and without the native library. */
    private volatile SeenProducers seen;

    // Only for the thread that ticks:
    private TrackedLog recording;
    private final Deque<Supplier<List<PackedEntry>>> partsToRecord = new ArrayDeque<>();

    OldProducers(Jvm jvm, TrackedLogs logs) {
        this.jvm = jvm;
        this.logs = logs;
    }

    /** For one thread at a time. */
    void switchOn() {
        if (seen == null && !Part.ENGINE.isOff()) {
            seen = new SeenProducers(jvm.heapBytes(), jvm.nowMs());
            backlog.addAll(logs.open());
        }
    }

    void switchOff() {
        seen = null;
        backlog.clear();
    }

    boolean isOn() {
        return seen != null;
    }

    /** Kafka has added an entry. */
    void added(TrackedLog log, long producerId) {
        if (!log.isLoading() || log.size().entries() <= RECORDED_AT_LOAD) {
            record(log, producerId);
        }
    }

    void record(TrackedLog log, long producerId) {
        SeenProducers producers = seen;
        if (producers != null) {
            producers.add(log.state(), producerId, jvm.nowMs());
        }
    }

    /** An open log has loaded its entries. */
    void loaded(TrackedLog log) {
        if (isOn() && (log.size().entries() > RECORDED_AT_LOAD || log.size().packedEntries() > 0)) {
            backlog.add(log);
        }
    }

    void closed(TrackedLog log) {
        backlog.remove(log);
    }

    /**
     * Records a part of the backlog. The caller must hold no log's lock.
     *
     * @return whether more is left
     */
    boolean catchUp() {
        int recorded = 0;
        while (recorded < RECORDED_IN_TICK) {
            if (partsToRecord.isEmpty() && !beginNextLog()) {
                return false;
            }
            for (PackedEntry entry : partsToRecord.removeFirst().get()) {
                record(recording, entry.producerId());
                recorded++;
            }
        }
        return true;
    }

    private boolean beginNextLog() {
        if (recording != null) {
            backlog.remove(recording);
        }
        recording = backlog.stream().findAny().orElse(null);
        if (recording == null) {
            return false;
        }
        Frozen entries = recording.freeze();
        entries.packed().blocks().forEach(block -> partsToRecord.add(block::entries));
        // The newest last, because a full filter drops the oldest first.
        List<PackedEntry> unpacked = entries.unpacked();
        for (int from = 0; from <= unpacked.size(); from += RECORDED_IN_TICK) {
            List<PackedEntry> part = unpacked.subList(from, Math.min(unpacked.size(), from + RECORDED_IN_TICK));
            partsToRecord.add(() -> part);
        }
        return true;
    }

    /** See {@link SeenProducers#contains}. */
    boolean contains(long producerId, Collection<String> requested, Predicate<String> mayWrite) {
        // The backlog first: a log that leaves it meanwhile is in the filter by then.
        for (TrackedLog log : backlog) {
            ProducerState state = log.state();
            if (!state.isInternal()
                    && state.producers().containsKey(producerId)
                    && (requested.contains(state.topic()) || mayWrite.test(state.topic()))) {
                return true;
            }
        }
        SeenProducers producers = seen;
        return producers != null && producers.contains(producerId, requested, logs.open(), mayWrite, jvm.nowMs());
    }
}
