package io.tollgate.kafka.admit.seen;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Parts;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.keep.state.ReadableLog;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.ImmutableEntries;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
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
 * Tells whether a producer ID is <i>old</i>: a partition log in this JVM has or had an entry for
 * it. The quota does not charge an old producer, and the heap budget does not refuse it as new. To
 * <i>record</i> an ID is to add it to the bitmaps of {@link SeenProducers}.
 *
 * <p>Recording an entry takes longer than loading it, and would slow down the broker's startup. So
 * a large log goes into a <i>backlog</i>, which the background thread records after the load. Until
 * then, lookups search that log directly. This needs the heap budget's hooks, which track Kafka's
 * logs. On a Kafka version without those hooks, each entry is recorded at once.
 *
 * <p>Apart from the bitmaps, this class keeps a fixed amount of memory for each log, and a copy of
 * the entries of the one log that it is recording.
 */
public final class OldProducers {

    /**
     * The maximum number of a log's entries that are recorded while the log loads. A larger log
     * goes into the backlog.
     */
    private static final int MAX_RECORDED_AT_LOAD = 4_096;
    /**
     * The number of recorded entries after which the background thread pauses the backlog, and does
     * its other work.
     */
    private static final int MAX_RECORDED_PER_TICK = 32_768;

    private final Parts parts;
    private final long heapBytes;
    private final LongSupplier nowMs;
    private final LongSupplier seeds;
    private final AtomicLong drops = new AtomicLong();
    private final Set<ReadableLog> open = ConcurrentHashMap.newKeySet();
    /** The open logs whose entries are not all recorded yet. */
    private final Set<ReadableLog> backlog = ConcurrentHashMap.newKeySet();
    /**
     * The topic of each log that the heap budget does not track, by Kafka's
     * {@code ProducerStateManager} of that log. The keys are weak, because no hook reports when
     * such a log closes. Access is synchronized on the map.
     */
    private final Map<Object, String> untrackedTopics = new WeakHashMap<>();
    /**
     * The guards, one for each running broker, that use this object. Access is synchronized on
     * {@code this}.
     */
    private final Set<Object> guards = new HashSet<>();
    /**
     * The recorded producer IDs. Null while recording is off, as it is when the agent's mode is
     * {@code off} or the native library is missing.
     */
    private volatile SeenProducers seen;

    // Only the thread that calls catchUp uses these fields.
    private ReadableLog recording;
    /** The value that {@link #seen} had when the background thread began its current log. */
    private SeenProducers seenAtStart;

    private Iterator<long[]> storedIds = Collections.emptyIterator();
    private final Deque<Supplier<List<PackedEntry>>> chunksToRecord = new ArrayDeque<>();

    /**
     * Creates an instance that records nothing until {@link #configure} turns it on.
     *
     * @param nowMs a monotonic clock, in milliseconds
     */
    public OldProducers(Parts parts, long heapBytes, LongSupplier nowMs) {
        this(parts, heapBytes, nowMs, () -> new SecureRandom().nextLong());
    }

    /**
     * Creates an instance with a given source of seeds for the bitmaps' hash function.
     *
     * @param seeds supplies the seed for hashing producer IDs. In production the seed must be
     *     secret, or a client could choose new IDs that collide with old ones
     */
    public OldProducers(Parts parts, long heapBytes, LongSupplier nowMs, LongSupplier seeds) {
        this.parts = parts;
        this.seeds = seeds;
        this.heapBytes = heapBytes;
        this.nowMs = nowMs;
    }

    /**
     * Turns recording on or off, as the agent's mode in {@code settings} requires. If a JVM has
     * several brokers, the latest call applies to all of them.
     */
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

    /**
     * Returns how many bitmaps, each of up to 64 producer IDs, were dropped because the memory for
     * recorded IDs was full.
     */
    public long drops() {
        return drops.get();
    }

    /** Registers the guard of a broker that is starting, and applies that broker's settings. */
    public synchronized void join(Object guard, Settings settings) {
        guards.add(guard);
        configure(settings);
    }

    /**
     * Unregisters the guard of a broker that is stopping. After the last guard, recording stops.
     */
    public synchronized void leave(Object guard) {
        guards.remove(guard);
        stopIfUnused();
    }

    /**
     * Stops recording and discards the recorded IDs, unless a broker in this JVM still uses them. A
     * broker uses them from {@link #join} until {@link #leave}.
     *
     * <p>Recording starts early, before a broker loads its logs. If the agent then turns out not to
     * check that broker's requests, the broker never joins, and the agent calls this instead.
     */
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

    public void opened(ReadableLog log) {
        open.add(log);
        loaded(log);
    }

    /**
     * Handles the end of a log's load. If the log is large or has packed entries, it goes into the
     * backlog, because the load has not recorded all its entries.
     */
    public void loaded(ReadableLog log) {
        if (isOn()
                && (log.entries() > MAX_RECORDED_AT_LOAD
                        || log.state().producers().packedCount() > 0)) {
            backlog.add(log);
        }
    }

    public void closed(ReadableLog log) {
        open.remove(log);
        backlog.remove(log);
    }

    /**
     * Records the producer ID of an entry that Kafka has added to a log. Does nothing while a large
     * log is loading, because that log will go into the backlog.
     */
    public void added(ReadableLog log, long producerId) {
        if (!log.isLoading() || log.entries() <= MAX_RECORDED_AT_LOAD) {
            record(log, producerId);
        }
    }

    /**
     * Records the producer ID of an entry that Kafka has added, on a Kafka version where the heap
     * budget cannot track the logs.
     *
     * @param manager Kafka's {@code ProducerStateManager} of the log
     */
    public void addedWithoutBudget(Object manager, String topic, boolean isInternal, long producerId) {
        synchronized (untrackedTopics) {
            untrackedTopics.put(manager, topic);
        }
        record(topic, isInternal, producerId);
    }

    public void record(ReadableLog log, long producerId) {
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
     * Records the next entries of the backlog, about {@value #MAX_RECORDED_PER_TICK} in one call.
     * The caller must hold no log's lock.
     *
     * @return false if the backlog is now empty, and true if the caller should call again
     */
    public boolean catchUp() {
        int recorded = 0;
        while (recorded < MAX_RECORDED_PER_TICK) {
            if (chunksToRecord.isEmpty() && !beginNextLog()) {
                return false;
            }
            for (long producerId : nextIds()) {
                record(recording, producerId);
                recorded++;
            }
        }
        return true;
    }

    /** Returns the next IDs of the current log. Those on disk are the oldest, and come first. */
    private long[] nextIds() {
        if (storedIds.hasNext()) {
            return storedIds.next();
        }
        return chunksToRecord.removeFirst().get().stream()
                .mapToLong(PackedEntry::producerId)
                .toArray();
    }

    private boolean beginNextLog() {
        synchronized (this) {
            // Switching recording off discards the recorded IDs, so the log must then start again.
            if (recording != null && seen == seenAtStart) {
                backlog.remove(recording);
            }
            recording = backlog.stream().findAny().orElse(null);
            // Null without a log, so that discarded bitmaps can be freed.
            seenAtStart = recording == null ? null : seen;
        }
        if (recording == null) {
            return false;
        }
        ImmutableEntries entries = recording.freeze();
        storedIds = recording.state().producers().store().producerIds();
        entries.packed().blocks().forEach(block -> chunksToRecord.add(block::entries));
        // Unpacked entries are the newest. They come last, because a full table evicts the oldest.
        List<PackedEntry> unpacked = entries.unpacked();
        for (int from = 0; from <= unpacked.size(); from += MAX_RECORDED_PER_TICK) {
            List<PackedEntry> chunk = unpacked.subList(from, Math.min(unpacked.size(), from + MAX_RECORDED_PER_TICK));
            chunksToRecord.add(() -> chunk);
        }
        return true;
    }

    /**
     * Returns whether a replica on this broker has or had the producer ID, in a topic that the
     * requesting user may write to. Takes no log's lock.
     *
     * @param requested the topics in the user's request that the user may write to
     * @param mayWrite asks Kafka's authorizer whether the user may write to any other topic
     */
    public boolean contains(long producerId, Collection<String> requested, Predicate<String> mayWrite) {
        // Search the backlog first: a log that leaves it during this call is recorded by then.
        for (ReadableLog log : backlog) {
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
        synchronized (untrackedTopics) {
            return Stream.concat(ofOpen, List.copyOf(untrackedTopics.values()).stream());
        }
    }
}
