package io.tollgate.kafka.store.map;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.map.PackedEntries.Range;
import io.tollgate.kafka.store.run.EntryStore;
import io.tollgate.kafka.store.run.RunPool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;

/**
 * Replaces the map from producer ID to entry in Kafka's {@code ProducerStateManager}. An entry is
 * either <i>unpacked</i>, as Kafka's own object, or <i>packed</i>: compressed without loss. A
 * lookup unpacks the entry, so Kafka finds each entry as it left it. Packed entries are in the
 * heap, or on disk in the {@link EntryStore}.
 *
 * <p>Kafka changes an entry in place just after it has looked it up. So only a thread that holds
 * the log's lock may {@link #pack}. The map has a monitor, too, because tiered storage clears it
 * without that lock.
 *
 * <p>The number of unpacked entries is limited (the <i>capacity</i>), and the least recently used
 * ones are packed first. That rule fails if more producers than the capacity write in rotation,
 * because it always packs the one that writes next.
 *
 * <p>So if a lookup unpacks an entry while the capacity is full, that entry is <i>probationary</i>:
 * it is packed again before all others. A few entries are exempt, so that they gradually displace
 * producers that have stopped. This is the bimodal insertion policy of Qureshi and others.
 *
 * <p>An iteration over the map includes the packed entries, and leaves them packed ({@link
 * EntryIterator}).
 *
 * @param <E> Kafka's class for a producer entry
 */
public final class ProducerMap<E> extends AbstractMap<Long, E> {
    /**
     * The factor by which the map of unpacked entries must shrink from its largest size before it
     * is rebuilt. A hash map never shrinks its table by itself.
     */
    private static final int SHRINK_DIVISOR = 4;

    /**
     * One in this number of entries that would become probationary is exempt. So while the capacity
     * is full, a busy producer needs about eight lookups until its entry stays unpacked.
     */
    private static final int PROBATION_EXEMPTION_INTERVAL = 8;

    /** The maximum number of unpacked entries that {@link #leftOut} samples. */
    private static final int SAMPLE_SIZE = 256;

    private static final long NOTHING_MISSING = Long.MIN_VALUE;

    /** Converts between Kafka's entry and a {@link PackedEntry}, without losing any field. */
    public interface Codec<E> {
        PackedEntry toPacked(E entry);

        E fromPacked(PackedEntry entry);
    }

    /**
     * Decides how many entries may be unpacked, and hears of errors. Its methods must not throw.
     */
    public interface Owner {
        /**
         * Called just before a lookup unpacks an entry. The map does not hold its monitor, so the
         * owner may pack other entries in this call.
         *
         * @return whether there is capacity for one more unpacked entry. If not, the entry gets
         *     unpacked anyway, but is usually probationary
         */
        boolean willUnpack();

        /**
         * Returns the maximum number of packed entries that an iteration by the current thread
         * includes. Only a thread that answers DescribeProducers has a limit.
         */
        int maxListed();

        /** Returns the broker's pool, which opens the files of the store. */
        RunPool runPool();

        /**
         * Reports that the store has failed, and returns the exception that Kafka is to get. The
         * caller may hold any lock.
         */
        RuntimeException failed(IOException cause);
    }

    private final Codec<E> codec;
    private final Owner owner;
    private final EntryStore store;

    /** The unpacked entries by producer ID, the least recently used first. */
    @GuardedBy("this")
    private Map<Long, E> unpacked = newAccessOrderedMap();

    /**
     * The producer IDs of the probationary entries, the oldest first. Some may have been packed or
     * removed since. The number of unpacked entries bounds this queue.
     */
    @GuardedBy("this")
    private Deque<Long> probationaryIds = new ArrayDeque<>(0);

    /** The number of lookups so far that have unpacked an entry without capacity for it. */
    @GuardedBy("this")
    private long unpacksWithoutCapacity;

    /** The peak number of unpacked entries since their hash map was last rebuilt or cleared. */
    @GuardedBy("this")
    private int largestSize;

    /**
     * The timestamp of the newest entry that a stock broker would still have, but that this map
     * could not load. It is {@link #NOTHING_MISSING} if there is no such entry.
     */
    @GuardedBy("this")
    private long newestMissingMs = NOTHING_MISSING;

    /**
     * The packed entries in the heap. The field is volatile so that {@link #packed()} needs no
     * lock.
     */
    @GuardedBy("this")
    private volatile PackedEntries packed = PackedEntries.EMPTY;

    /** Whether Kafka's expiry is running: true from {@link #beginExpiry} to {@link #endExpiry}. */
    @GuardedBy(GuardedBy.LOG_LOCK)
    private boolean isExpiring;

    /** Why the map takes no further producers, or null if it does. */
    private volatile IOException failure;

    public ProducerMap(Codec<E> codec, Owner owner) {
        this.codec = codec;
        this.owner = owner;
        this.store = new EntryStore(owner::runPool, owner::failed);
    }

    public Owner owner() {
        return owner;
    }

    private static <E> Map<Long, E> newAccessOrderedMap() {
        return new LinkedHashMap<>(16, 0.75f, true);
    }

    @Override
    public E get(Object key) {
        synchronized (this) {
            E entry = unpacked.get(key);
            if (entry != null || !isPacked(key)) {
                return entry;
            }
        }
        // The owner is called before the entry is unpacked, so that it cannot pack the entry that
        // Kafka is about to change.
        boolean hasCapacity = owner.willUnpack();
        if (!hasCapacity) {
            putOnProbation((Long) key);
        }
        return unpack((Long) key);
    }

    private synchronized void putOnProbation(Long producerId) {
        if (++unpacksWithoutCapacity % PROBATION_EXEMPTION_INTERVAL != 0 && probationaryIds.size() <= unpacked.size()) {
            probationaryIds.add(producerId);
        }
    }

    /** Unpacks this producer's entry if it is packed. Returns the entry, or null if it has none. */
    private synchronized E unpack(Long producerId) {
        List<PackedEntry> inHeap = new ArrayList<>(1);
        PackedEntries rest =
                packed.contains(producerId) ? packed.without(new Range(producerId, producerId), inHeap::add) : packed;
        PackedEntry found = inHeap.isEmpty() ? store.find(producerId) : inHeap.get(0);
        if (found == null) {
            return unpacked.get(producerId);
        }
        E entry = codec.fromPacked(found);
        try {
            unpacked.put(producerId, entry);
            if (inHeap.isEmpty()) {
                store.remove(producerId);
            }
        } catch (RuntimeException | OutOfMemoryError e) {
            // The entry must not be in two places. A hash map adds it before it grows its table.
            unpacked.remove(producerId);
            throw e;
        }
        packed = rest;
        return entry;
    }

    private boolean isPacked(Object key) {
        requireNoFailure();
        return key instanceof Long producerId && (packed.contains(producerId) || store.find(producerId) != null);
    }

    @Override
    public synchronized E put(Long producerId, E entry) {
        if (isPacked(producerId)) {
            unpack(producerId);
        }
        return unpacked.put(producerId, entry);
    }

    @Override
    public synchronized E remove(Object key) {
        if (isPacked(key)) {
            unpack((Long) key);
        }
        return unpacked.remove(key);
    }

    /** Whether the map has an entry for this ID. Unpacks nothing, so any thread may call it. */
    @Override
    public synchronized boolean containsKey(Object key) {
        return unpacked.containsKey(key) || isPacked(key);
    }

    @Override
    public synchronized int size() {
        return (int) Math.min(Integer.MAX_VALUE, unpacked.size() + packedCount());
    }

    /**
     * Whether this map would be empty on a broker without the agent. Unlike {@link #size}, this
     * method counts an entry that could not be loaded as present until it would have expired.
     *
     * <p>Kafka relies on the answer when it truncates the log. A truncation can remove the record
     * that commits or aborts a transaction, so that the transaction is open again. Kafka notices
     * that by replaying the log, but skips the replay if this method returns true.
     */
    @Override
    public synchronized boolean isEmpty() {
        return size() == 0 && newestMissingMs == NOTHING_MISSING;
    }

    /**
     * Notes that the agent could not load an entry with this timestamp. {@link
     * #isEmpty} then returns false until that entry would have expired.
     */
    public synchronized void noteMissing(long timeMs) {
        newestMissingMs = Math.max(newestMissingMs, Block.forExpiry(timeMs));
    }

    @Override
    public synchronized void clear() {
        newestMissingMs = NOTHING_MISSING;
        unpacked = newAccessOrderedMap();
        probationaryIds = new ArrayDeque<>(0);
        largestSize = 0;
        packed = PackedEntries.EMPTY;
        store.clear();
    }

    public synchronized int unpackedCount() {
        return unpacked.size();
    }

    /** Returns the packed entries in the heap, which are immutable. Takes no lock. */
    public PackedEntries packed() {
        return packed;
    }

    public EntryStore store() {
        return store;
    }

    /** Returns the number of packed entries, in the heap and on disk. Takes no lock. */
    public long packedCount() {
        return packed.count() + store.entries();
    }

    /**
     * Moves the packed entries with the lowest IDs to disk. If this method throws, they stay in the
     * heap. The caller must hold the log's lock.
     *
     * @param heapBytes about how much heap to free
     * @param disk one of Kafka's {@code log.dirs}
     * @return the bytes that were written
     */
    public synchronized long moveToDisk(long heapBytes, Path disk) throws IOException {
        List<Block> blocks = packed.lowest(heapBytes);
        if (blocks.isEmpty()) {
            return 0;
        }
        long lastId = blocks.get(blocks.size() - 1).lastId();
        PackedEntries rest = packed.withoutBlocks(block -> block.lastId() <= lastId);
        long written = store.add(blocks, disk);
        packed = rest;
        return written;
    }

    /** Lets each further load, and each lookup of an entry that is not unpacked, fail. */
    public void fail(IOException cause) {
        failure = cause;
    }

    /** Throws the exception for Kafka if {@link #fail} was called. */
    public void requireNoFailure() {
        if (failure != null) {
            throw owner.failed(failure);
        }
    }

    /** Returns a copy of this producer's entry, or null. The caller must hold the log's lock. */
    synchronized PackedEntry peek(long producerId) {
        E entry = unpacked.get(producerId);
        PackedEntry inHeap = entry != null ? codec.toPacked(entry) : packed.find(producerId);
        return inHeap != null ? inHeap : store.find(producerId);
    }

    /**
     * Packs probationary entries, and then the least recently used ones. An entry with an open
     * transaction cannot be packed. It counts as just used, so that the next call gets past it. If
     * this method throws, no entry is lost. The caller must hold the log's lock.
     *
     * @param maxEntries the maximum number of entries to examine
     * @return the number of entries that were packed
     */
    public synchronized int pack(int maxEntries) {
        List<Long> ids = nextToPack(maxEntries);
        List<PackedEntry> packable = new ArrayList<>(ids.size());
        List<Long> packableIds = new ArrayList<>(ids.size());
        for (Long id : ids) {
            PackedEntry entry = codec.toPacked(unpacked.get(id));
            if (entry.canBePacked()) {
                packable.add(entry);
                packableIds.add(id);
            }
        }
        largestSize = Math.max(largestSize, unpacked.size());

        packed = packed.with(packable);
        // This loop allocates nothing, so a full heap cannot leave an entry in both parts.
        for (int i = 0; i < packableIds.size(); i++) {
            unpacked.remove(packableIds.get(i));
        }
        shrink();
        return packable.size();
    }

    private List<Long> nextToPack(int maxEntries) {
        Set<Long> probationary = new LinkedHashSet<>();
        while (probationary.size() < maxEntries && !probationaryIds.isEmpty()) {
            Long id = probationaryIds.remove();
            if (unpacked.containsKey(id)) {
                probationary.add(id);
            }
        }
        List<Long> ids = new ArrayList<>(probationary);
        for (Iterator<Long> oldest = unpacked.keySet().iterator(); ids.size() < maxEntries && oldest.hasNext(); ) {
            Long id = oldest.next();
            if (!probationary.contains(id)) {
                ids.add(id);
            }
        }
        return ids;
    }

    /** Rebuilds the map of unpacked entries if its hash table has become far too large. */
    private void shrink() {
        if (unpacked.size() < largestSize / SHRINK_DIVISOR) {
            Map<Long, E> smaller = newAccessOrderedMap();
            smaller.putAll(unpacked);
            unpacked = smaller;
            probationaryIds = new ArrayDeque<>(probationaryIds);
            largestSize = smaller.size();
        }
    }

    /**
     * Adds entries from a snapshot as packed entries. Each replaces a packed entry with its
     * producer ID. The map must have no unpacked entry with one of these IDs.
     */
    public synchronized void addPacked(List<PackedEntry> entries) {
        requireNoFailure();
        store.removeAll(entries.stream().mapToLong(PackedEntry::producerId));
        packed = packed.with(entries);
    }

    /**
     * Adds these blocks of packed entries from a snapshot. As in {@link #addPacked}, each entry
     * replaces a packed one with its producer ID, and no unpacked entry may have that ID.
     */
    public synchronized void addBlocks(List<Block> blocks) {
        store.removeAll(blocks.stream()
                .filter(block -> store.reaches(block.firstId()))
                .flatMap(block -> block.entries().stream())
                .mapToLong(PackedEntry::producerId));
        packed = packed.withBlocks(blocks);
    }

    /**
     * Removes the packed entries of these producer IDs while a snapshot is loaded, because they do
     * not belong to that snapshot.
     */
    public synchronized void removePacked(List<Long> producerIds) {
        store.removeAll(producerIds.stream().mapToLong(Long::longValue));
        packed = packed.without(producerIds);
    }

    /**
     * Removes the packed entries that have expired. Until {@link #endExpiry}, an iteration includes
     * only the unpacked entries, so that Kafka's own code expires those. The caller must hold the
     * log's lock.
     */
    public void beginExpiry(long nowMs, long expirationMs) {
        isExpiring = true;
        synchronized (this) {
            packed = packed.withoutBlocks(block -> block.hasFullyExpired(nowMs, expirationMs));
            store.expire(nowMs - expirationMs);
        }
        for (Range range : packed.ranges(block -> block.mayHaveExpired(nowMs, expirationMs))) {
            synchronized (this) {
                packed = packed.without(range, entry -> entry.isExpired(nowMs, expirationMs));
            }
        }
        synchronized (this) {
            if (newestMissingMs <= nowMs - expirationMs) {
                newestMissingMs = NOTHING_MISSING;
            }
        }
    }

    public void endExpiry() {
        isExpiring = false;
    }

    /**
     * Returns an immutable copy of all entries. Only the unpacked ones need to be copied. The
     * caller must hold the log's lock.
     */
    public synchronized ImmutableEntries freeze() {
        List<PackedEntry> copies = new ArrayList<>(unpacked.size());
        unpacked.values().forEach(entry -> copies.add(codec.toPacked(entry)));
        synchronized (store) {
            while (store.sweepNext()) {
                // A snapshot needs the exact number of entries.
            }
            return new ImmutableEntries(copies, packed, store.chunks(), store.entries());
        }
    }

    /**
     * Returns a compact copy of each producer's epoch and last offset, as Kafka's log cleaner needs
     * them. The caller must hold the log's lock.
     */
    public LastBatches lastBatches(Object logLock) {
        return new LastBatches(this, logLock);
    }

    synchronized LastBatchTable unpackedLastBatches() {
        LastBatchTable copies = new LastBatchTable(unpacked.size());
        unpacked.values().forEach(entry -> copies.add(codec.toPacked(entry)));
        return copies;
    }

    /** Returns an immutable copy of the packed entries. Its count may include expired ones. */
    synchronized ImmutableEntries packedOnes() {
        return new ImmutableEntries(List.of(), packed, store.chunks(), store.entries());
    }

    /**
     * Returns the data for estimating how recent the entries are that this log would lose if the
     * agent were removed. Iterates over all unpacked entries, but copies only a sample. The caller
     * must hold the log's lock.
     */
    public synchronized LeftOut leftOut() {
        LeftOut leftOut = new LeftOut(chunks());
        int stride = 1 + unpacked.size() / SAMPLE_SIZE;
        int passed = 0;
        for (Iterator<E> entries = unpacked.values().iterator(); entries.hasNext(); ) {
            E entry = entries.next();
            if (++passed == stride || !entries.hasNext()) {
                leftOut.add(codec.toPacked(entry), passed);
                passed = 0;
            }
        }
        return leftOut;
    }

    @Override
    public Set<Entry<Long, E>> entrySet() {
        return isExpiring ? unpacked().entrySet() : new View<>(Function.identity());
    }

    /** Returns a view of the producer IDs. Up to Kafka 3.7, expiry removes entries through it. */
    @Override
    public Set<Long> keySet() {
        return isExpiring
                ? unpacked().keySet()
                : new View<>(Entry::getKey) {
                    @Override
                    public boolean contains(Object key) {
                        return containsKey(key);
                    }
                };
    }

    @Override
    public Collection<E> values() {
        return isExpiring ? unpacked().values() : new View<>(Entry::getValue);
    }

    private synchronized Map<Long, E> unpacked() {
        return unpacked;
    }

    private synchronized EntryIterator<E> newIterator(int maxPacked) {
        return new EntryIterator<>(this, codec, new ArrayList<>(unpacked.entrySet()), chunks(), maxPacked);
    }

    private List<Chunk> chunks() {
        return packedOnes().chunks();
    }

    /** A live view of the map's keys, values or entries. Its user must hold the log's lock. */
    private class View<T> extends AbstractSet<T> {
        private final Function<Entry<Long, E>, T> projection;

        View(Function<Entry<Long, E>, T> projection) {
            this.projection = projection;
        }

        @Override
        public Iterator<T> iterator() {
            EntryIterator<E> entries = newIterator(owner.maxListed());
            return new Iterator<>() {
                @Override
                public boolean hasNext() {
                    return entries.hasNext();
                }

                @Override
                public T next() {
                    return projection.apply(entries.next());
                }

                @Override
                public void remove() {
                    entries.remove();
                }
            };
        }

        /**
         * Returns a spliterator of unknown size. A stream must not rely on {@link #size}, which can
         * include expired entries on disk.
         */
        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), 0);
        }

        @Override
        public int size() {
            long listed = Math.min(packedCount(), owner.maxListed());
            return (int) Math.min(Integer.MAX_VALUE, unpackedCount() + listed);
        }
    }
}
