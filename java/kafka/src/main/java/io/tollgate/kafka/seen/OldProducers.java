package io.tollgate.kafka.seen;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.ImmutableEntries;
import io.tollgate.kafka.pack.PackedEntry;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Knows which producers the brokers of this JVM have had, so that they are neither charged nor
 * refused as new. {@link SeenProducers} remembers them.
 *
 * <p>To record an entry takes longer than to load it. So where the heap's budget shows it the logs,
 * a large log is recorded after its load, and is itself asked until then. Without the budget, each
 * entry is recorded at once.
 *
 * <p>Bounded: beside the bitmaps, one item for each log.
 */
public final class OldProducers {
    /** A log whose entries can be read at any time. */
    public interface Log {
        ProducerState state();

        boolean isLoading();

        /** As of the latest count. */
        long entries();

        /** Takes the log's lock. */
        ImmutableEntries freeze();
    }

    /** So many entries of a log are recorded while it loads. */
    private static final int RECORDED_AT_LOAD = 4_096;
    /** The most entries that the background thread records before it does its other work. */
    private static final int RECORDED_IN_TICK = 32_768;

    private final Parts parts;
    private final long heapBytes;
    private final LongSupplier nowMs;
    private final LongSupplier seeds;
    private final AtomicLong drops = new AtomicLong();
    private final Set<Log> open = ConcurrentHashMap.newKeySet();
    /** Open logs with entries that were not recorded. */
    private final Set<Log> backlog = ConcurrentHashMap.newKeySet();
    /** The topics of other logs. Weak, because nobody says when one closes. Guarded by itself. */
    private final Map<Object, String> otherTopics = new WeakHashMap<>();
    /** Guarded by this. */
    private final Set<Object> guards = new HashSet<>();
    /** Null in mode off, and without the native library. */
    private volatile SeenProducers seen;

    // Only for the thread that calls catchUp:
    private Log recording;
    private final Deque<Supplier<List<PackedEntry>>> partsToRecord = new ArrayDeque<>();

    /** @param nowMs a monotonic clock */
    public OldProducers(Parts parts, long heapBytes, LongSupplier nowMs) {
        this(parts, heapBytes, nowMs, () -> new SecureRandom().nextLong());
    }

    /**
     * @param seeds with the hash's seed, a client could choose IDs that pass for old ones
     */
    public OldProducers(Parts parts, long heapBytes, LongSupplier nowMs, LongSupplier seeds) {
        this.parts = parts;
        this.seeds = seeds;
        this.heapBytes = heapBytes;
        this.nowMs = nowMs;
    }

    /** If a JVM has several brokers, the settings that came last hold for all. */
    public synchronized void configure(Settings settings) {
        if (!Capability.watches(settings, parts)) {
            switchOff();
        } else if (seen == null) {
            seen = new SeenProducers(heapBytes, seeds.getAsLong(), this::countDrop);
            backlog.addAll(open);
        }
    }

    private void countDrop() {
        if (drops.getAndIncrement() == 0) {
            AgentLog.info("Tollgate's record of old producers is full. The oldest IDs of the busiest topics may"
                    + " count as new if they come back"
                    + " (JMX kafka.server:type=ProducerIds, attribute DroppedOldProducers)");
        }
    }

    /** How often IDs were dropped for want of room. */
    public long drops() {
        return drops.get();
    }

    public synchronized void join(Object guard, Settings settings) {
        guards.add(guard);
        configure(settings);
    }

    public synchronized void leave(Object guard) {
        guards.remove(guard);
        stopIfUnused();
    }

    /** A broker runs without a guard, although it may have configured this for its start. */
    public synchronized void stopIfUnused() {
        if (guards.isEmpty()) {
            switchOff();
        }
    }

    private void switchOff() {
        seen = null;
        backlog.clear();
    }

    public boolean isOn() {
        return seen != null;
    }

    public void opened(Log log) {
        open.add(log);
        loaded(log);
    }

    /** An open log has loaded its entries. */
    public void loaded(Log log) {
        if (isOn()
                && (log.entries() > RECORDED_AT_LOAD
                        || !log.state().producers().packed().isEmpty())) {
            backlog.add(log);
        }
    }

    public void closed(Log log) {
        open.remove(log);
        backlog.remove(log);
    }

    /** Kafka has added an entry. */
    public void added(Log log, long producerId) {
        if (!log.isLoading() || log.entries() <= RECORDED_AT_LOAD) {
            record(log, producerId);
        }
    }

    /** The same in a Kafka that the heap's budget does not fit. */
    public void addedWithoutBudget(Object manager, String topic, boolean isInternal, long producerId) {
        synchronized (otherTopics) {
            otherTopics.put(manager, topic);
        }
        record(topic, isInternal, producerId);
    }

    public void record(Log log, long producerId) {
        record(log.state().topic(), log.state().isInternal(), producerId);
    }

    private void record(String topic, boolean isInternal, long producerId) {
        SeenProducers producers = seen;
        // In internal topics, transactions leave producer IDs that nobody has charged.
        if (producers != null && !isInternal) {
            producers.add(topic, producerId, nowMs.getAsLong());
        }
    }

    /**
     * Records a part of the backlog. The caller must hold no log's lock.
     *
     * @return whether more is left
     */
    public boolean catchUp() {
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
        ImmutableEntries entries = recording.freeze();
        entries.packed().blocks().forEach(block -> partsToRecord.add(block::entries));
        // The newest last, because a full table drops the oldest first.
        List<PackedEntry> unpacked = entries.unpacked();
        for (int from = 0; from <= unpacked.size(); from += RECORDED_IN_TICK) {
            List<PackedEntry> part = unpacked.subList(from, Math.min(unpacked.size(), from + RECORDED_IN_TICK));
            partsToRecord.add(() -> part);
        }
        return true;
    }

    /**
     * Whether a replica here has or had the producer ID, in a topic that the user may write to.
     * Takes no lock of a log.
     *
     * @param requested the topics of its request, if the user may write to them
     * @param mayWrite asks the authorizer about another topic
     */
    public boolean contains(long producerId, Collection<String> requested, Predicate<String> mayWrite) {
        // The backlog first: a log that leaves it meanwhile is recorded by then.
        for (Log log : backlog) {
            ProducerState state = log.state();
            if (!state.isInternal()
                    && state.producers().containsKey(producerId)
                    && (requested.contains(state.topic()) || mayWrite.test(state.topic()))) {
                return true;
            }
        }
        SeenProducers producers = seen;
        return producers != null
                && producers.contains(producerId, requested, this::topics, mayWrite, nowMs.getAsLong());
    }

    private Stream<String> topics() {
        Stream<String> ofOpen = open.stream().map(log -> log.state().topic());
        synchronized (otherTopics) {
            return Stream.concat(ofOpen, List.copyOf(otherTopics.values()).stream());
        }
    }
}
