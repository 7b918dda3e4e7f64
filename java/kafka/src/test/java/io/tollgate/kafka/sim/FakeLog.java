package io.tollgate.kafka.sim;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.ProducerMap;
import io.tollgate.kafka.store.run.RunPool;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A log's producer state. It is its own lock. Its entries pack badly, and all
 * alike, so that tests can reckon in entries and need few of them.
 */
public final class FakeLog implements ProducerState, ProducerMap.Owner, ProducerMap.Codec<PackedEntry> {
    /** The size of a packed entry, with its share of the index, rounded up. */
    public static final int PACKED_BYTES = 39;

    private static final long FAR = 1L << 60;

    /** By producer ID, with the time of the wall clock. */
    public final Map<Long, Long> verifications = new HashMap<>();

    public volatile int leaderEpoch = 1;
    /** 0 on a follower. */
    public int replicas = 1;

    public boolean isFirstOrSecondReplica = true;
    /** Null, or each entry that it has been given. A new replica would copy these. */
    public List<PackedEntry> records;

    /** A packed entry takes up to this multiple of {@link #PACKED_BYTES}. */
    int weight = 1;
    /** All entries that it has ever got. */
    public long added;

    public long endOffset;
    /** By default only its parent exists, which is all that the store needs. */
    public Path directory = FakeDisk.SHARED.resolve("log");
    /** Why the agent has taken this log's directory offline, or null. */
    public volatile IOException failure;

    public long expirationMs = Long.MAX_VALUE;
    Predicate<FakeLog> beforeUnpacking = log -> true;
    /** Runs each time that the agent asks for this log's directory. */
    public Runnable duringDirectoryCall = () -> {};

    /** The budget of the latest startup, and its object for this log. */
    private HeapBudget budget;

    private TrackedLog tracked;

    private final String topic;
    private final int partition;
    private final ProducerMap<PackedEntry> entries = new ProducerMap<>(this, this);
    private final Set<Long> open = new HashSet<>();

    public FakeLog(String topic) {
        this.topic = topic;
        this.partition = System.identityHashCode(this);
    }

    public FakeLog(String topic, int partition) {
        this.topic = topic;
        this.partition = partition;
    }

    public TrackedLog in(HeapBudget current) {
        if (budget != current) {
            loadAgain(current);
        }
        return tracked;
    }

    /** Kafka makes a new manager for each load. */
    void loadAgain(HeapBudget current) {
        budget = current;
        tracked = current.events().created(owner -> this);
    }

    /** Tells the budget that Kafka has loaded this log. */
    public void open(HeapBudget current) {
        current.events().opened(in(current), this, cause -> failure = cause);
    }

    /** @return whether the entry is new */
    public boolean append(long producerId, long timeMs) {
        return put(producerId, endOffset, timeMs, PackedEntry.NONE, PackedEntry.NONE);
    }

    /** With the newer protocol, a marker leaves no offset. */
    public boolean commit(long producerId, long timeMs) {
        open.remove(producerId);
        return put(producerId, PackedEntry.NONE, timeMs, 0, PackedEntry.NONE);
    }

    public boolean beginTransaction(long producerId) {
        open.add(producerId);
        return put(producerId, endOffset, 0, PackedEntry.NONE, endOffset);
    }

    public boolean put(long producerId, long offset, long timeMs, int coordinatorEpoch, long transactionOffset) {
        endOffset++;
        long[] twoBatches = {0, FAR, 0, FAR, 1, offset, 0, timeMs};
        long[] batches = new long[weight * twoBatches.length];
        for (int i = 0; i < weight; i++) {
            System.arraycopy(twoBatches, 0, batches, i * twoBatches.length, twoBatches.length);
            twoBatches[0] += 2;
            twoBatches[PackedEntry.FIELDS] += 2;
        }
        return put(new PackedEntry(producerId, (short) 0, coordinatorEpoch, timeMs, transactionOffset, batches));
    }

    private boolean put(PackedEntry entry) {
        if (records != null) {
            records.add(entry);
        }
        boolean isNew = entries.get(entry.producerId()) == null;
        added += isNew ? 1 : 0;
        entries.put(entry.producerId(), entry);
        return isNew;
    }

    /** Empties it, as a new disk does, and returns the records that it had. */
    List<PackedEntry> erase() {
        List<PackedEntry> all = records;
        records = new ArrayList<>();
        added -= entries();
        endOffset = 0;
        clear();
        return all;
    }

    /** Appends the next of the leader's {@link #records}. */
    public boolean copy(PackedEntry record) {
        endOffset++;
        if (record.hasOpenTransaction()) {
            open.add(record.producerId());
        } else {
            open.remove(record.producerId());
        }
        return put(record);
    }

    /** Kafka's part of a check that has begun. */
    public void expireUnpacked(long wallMs) {
        entries.values().removeIf(entry -> entry.isExpired(wallMs, expirationMs));
        entries.endExpiry();
        verifications.values().removeIf(timeMs -> wallMs - timeMs >= expirationMs);
    }

    /** Differs between two runs that have packed or moved differently. */
    List<Long> fingerprint() {
        return List.of(endOffset, (long) entries(), stored(), packedBytes());
    }

    public void clear() {
        entries.clear();
        open.clear();
    }

    public boolean has(long producerId) {
        return entries.containsKey(producerId);
    }

    public boolean isOpen(long producerId) {
        return open.contains(producerId);
    }

    public int entries() {
        return entries.size();
    }

    /** Returns the number of entries on disk. */
    public long stored() {
        return entries.store().entries();
    }

    /** Returns the bytes of the packed entries in the heap, without the store's index. */
    public long packedBytes() {
        return entries.packed().heapBytes();
    }

    public TreeSet<Long> producerIds() {
        TreeSet<Long> ids = new TreeSet<>();
        entries.freeze().unpacked().forEach(entry -> ids.add(entry.producerId()));
        packedEntries().forEach(entry -> ids.add(entry.producerId()));
        entries.store()
                .producerIds()
                .forEachRemaining(group -> LongStream.of(group).forEach(ids::add));
        return ids;
    }

    /** Returns the packed entries in the heap. */
    public Stream<PackedEntry> packedEntries() {
        return entries.packed().blocks().stream().flatMap(block -> block.entries().stream());
    }

    @Override
    public String topic() {
        return topic;
    }

    @Override
    public boolean isInternal() {
        return topic().startsWith("__");
    }

    @Override
    public int partition() {
        return partition;
    }

    @Override
    public String disk() {
        return directory.getParent().toString();
    }

    @Override
    public Path directory() {
        duringDirectoryCall.run();
        return directory;
    }

    @Override
    public ProducerMap<?> producers() {
        return entries;
    }

    @Override
    public int openTransactions() {
        return open.size();
    }

    @Override
    public int verifications() {
        return verifications.size();
    }

    @Override
    public long expirationMs() {
        return expirationMs;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public void publishCount() {}

    @Override
    public RuntimeException storageError(IOException cause) {
        return new UncheckedIOException(cause);
    }

    @Override
    public RuntimeException failed(IOException cause) {
        return tracked == null ? storageError(cause) : tracked.failed(cause);
    }

    @Override
    public void removeVerifications(long beforeMs, LongPredicate stays) {
        verifications.entrySet().removeIf(one -> one.getValue() < beforeMs && !stays.test(one.getKey()));
    }

    @Override
    public boolean willUnpack() {
        return beforeUnpacking.test(this);
    }

    @Override
    public RunPool runPool() {
        return tracked == null ? new RunPool() : tracked.runPool();
    }

    @Override
    public int maxListed() {
        return 0;
    }

    @Override
    public PackedEntry toPacked(PackedEntry entry) {
        return entry;
    }

    @Override
    public PackedEntry fromPacked(PackedEntry entry) {
        return entry;
    }
}
