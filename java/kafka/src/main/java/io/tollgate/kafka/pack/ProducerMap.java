package io.tollgate.kafka.pack;

import io.tollgate.kafka.pack.PackedEntries.Range;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Takes the place of the map in which a log of Kafka keeps its entries. An entry is either Kafka's
 * own object or packed, and a look-up unpacks it. So Kafka finds each entry as it left it.
 *
 * <p>Kafka changes an entry in place just after it has looked it up. So only a thread that holds
 * the log's lock may {@link #pack}. The map has a monitor, too, because tiered storage clears it
 * without that lock.
 *
 * <p>The least recently used entries are packed first. That alone would be the worst choice if more
 * producers write in turn than may stay unpacked, because it always packs the one that comes next.
 * So an entry that was unpacked without room is a <i>guest</i>, and guests are packed before all
 * others. Some of them stay, so that producers that have stopped still give way. This is the
 * bimodal insertion of Qureshi and others.
 *
 * <p>A walk over the map shows the packed entries, too, and leaves them packed ({@link EntryIterator}).
 *
 * @param <E> Kafka's entry
 */
public final class ProducerMap<E> extends AbstractMap<Long, E> {
    /** A hash map keeps its largest table. This one is rebuilt at a quarter of its largest size. */
    private static final int SHRINK_DIVISOR = 4;

    /** So many times an active producer is unpacked before it stays. */
    private static final int PROBATION_EXEMPTION_INTERVAL = 8;

    private static final int SAMPLE_SIZE = 256;
    private static final long NOTHING_MISSING = Long.MIN_VALUE;

    /** Copies an entry, with all that it has. */
    public interface Codec<E> {
        PackedEntry toPacked(E entry);

        E fromPacked(PackedEntry entry);
    }

    /** Decides how much is unpacked. It is called without the map's monitor, and must not throw. */
    public interface Owner {
        /**
         * A look-up is about to unpack an entry. The owner may pack others now.
         *
         * @return false if it has no room for one more, so that the entry is only a guest
         */
        boolean willUnpack();

        /**
         * How many packed entries a walk by this thread shows. Only DescribeProducers has a limit.
         */
        int maxListed();
    }

    private final Codec<E> codec;
    private final Owner owner;

    /** The least recently used first. */
    private Map<Long, E> unpacked = newAccessOrderedMap();

    /** About as many as there are unpacked entries, at most. Some may have gone. */
    private Deque<Long> probationaryIds = new ArrayDeque<>(0);

    private long unpacksWithoutCapacity;
    private int largestSize;
    /** The time of the newest entry that this map lacks, and Kafka's own would still have. */
    private long newestMissingMs = NOTHING_MISSING;
    /** Volatile for {@link #packed()}. It changes only under the monitor. */
    private volatile PackedEntries packed = PackedEntries.EMPTY;
    /** Guarded by the log's lock. */
    private boolean isExpiring;

    private volatile boolean hasForgotten;

    public ProducerMap(Codec<E> codec, Owner owner) {
        this.codec = codec;
        this.owner = owner;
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
        // Before the entry is unpacked, so that the owner cannot pack what Kafka is about to
        // change.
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

    private synchronized E unpack(Long producerId) {
        List<PackedEntry> found = new ArrayList<>(1);
        PackedEntries rest = packed.without(new Range(producerId, producerId), found::add);
        if (found.isEmpty()) {
            return unpacked.get(producerId);
        }
        E entry = codec.fromPacked(found.get(0));
        try {
            unpacked.put(producerId, entry);
        } catch (OutOfMemoryError e) {
            // A hash map grows its table after it has added the entry.
            unpacked.remove(producerId);
            throw e;
        }
        packed = rest;
        return entry;
    }

    private boolean isPacked(Object key) {
        return !packed.isEmpty() && key instanceof Long producerId && packed.contains(producerId);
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

    /** Unpacks nothing, so any thread may call it. */
    @Override
    public synchronized boolean containsKey(Object key) {
        return unpacked.containsKey(key) || isPacked(key);
    }

    @Override
    public synchronized int size() {
        return (int) Math.min(Integer.MAX_VALUE, unpacked.size() + packed.count());
    }

    /**
     * Unlike {@link #size}, it answers as Kafka's own map would. If a truncation finds the map
     * empty, Kafka does not replay the log, and misses a transaction whose marker it has cut off.
     */
    @Override
    public synchronized boolean isEmpty() {
        return size() == 0 && newestMissingMs == NOTHING_MISSING;
    }

    /** The agent has removed an entry of this time, or could not load it. */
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
    }

    public synchronized int unpackedCount() {
        return unpacked.size();
    }

    /** Call it before entries are removed that have not expired. */
    public void noteForgetting() {
        hasForgotten = true;
    }

    /** Whether the log's snapshots may have living entries that this map no longer has. */
    public boolean hasForgotten() {
        return hasForgotten;
    }

    /** Takes no lock. */
    public PackedEntries packed() {
        return packed;
    }

    /**
     * Packs guests, and then the least recently used entries. Those that cannot be packed count as
     * used now, so the next call gets past them. If it throws, each entry is still there.
     *
     * @param most how many entries it looks at
     * @return how many it packed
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

    private void shrink() {
        if (unpacked.size() < largestSize / SHRINK_DIVISOR) {
            Map<Long, E> smaller = newAccessOrderedMap();
            smaller.putAll(unpacked);
            unpacked = smaller;
            probationaryIds = new ArrayDeque<>(probationaryIds);
            largestSize = smaller.size();
        }
    }

    /** For a load: none of these IDs may be unpacked. Each replaces a packed entry with its ID. */
    public synchronized void addPacked(List<PackedEntry> entries) {
        packed = packed.with(entries);
    }

    /** As {@link #addPacked}. */
    public synchronized void addBlocks(List<Block> blocks) {
        packed = packed.withBlocks(blocks);
    }

    /** For a load. */
    public synchronized void removePacked(List<Long> producerIds) {
        packed = packed.without(producerIds);
    }

    /** @param goes is asked once for each packed entry in the range */
    public synchronized void removePacked(Range range, Predicate<PackedEntry> shouldRemove) {
        packed = packed.without(range, entry -> {
            boolean isRemoved = shouldRemove.test(entry);
            if (isRemoved) {
                noteMissing(entry.lastTimeMs());
            }
            return isRemoved;
        });
    }

    /**
     * Removes the packed entries that have expired. Until {@link #endExpiry}, an iteration shows
     * only the unpacked ones, so that Kafka's own code expires those.
     */
    public void beginExpiry(long nowMs, long expirationMs) {
        isExpiring = true;
        synchronized (this) {
            packed = packed.withoutBlocks(block -> block.hasFullyExpired(nowMs, expirationMs));
        }
        for (Range range : packed.ranges(block -> block.mayHaveExpired(nowMs, expirationMs))) {
            removePacked(range, entry -> entry.isExpired(nowMs, expirationMs));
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

    /** Needs the log's lock. It copies only the unpacked entries. */
    public synchronized ImmutableEntries freeze() {
        List<PackedEntry> copies = new ArrayList<>(unpacked.size());
        unpacked.values().forEach(entry -> copies.add(codec.toPacked(entry)));
        return new ImmutableEntries(copies, packed);
    }

    /** Needs the log's lock. It takes far less heap than {@link #freeze}. */
    public synchronized LastBatches lastBatches() {
        LastBatches batches = new LastBatches(unpacked.size(), packed);
        unpacked.values().forEach(entry -> batches.add(codec.toPacked(entry)));
        return batches;
    }

    /** Needs the log's lock. It walks the unpacked entries, and copies only a few. */
    public synchronized LeftOut leftOut() {
        LeftOut leftOut = new LeftOut(packed);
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

    /** Up to version 3.7, Kafka's expiry removes entries through this set. */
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

    /** A copy with all unpacked entries, and so many packed ones. Needs the log's lock. */
    public Map<Long, E> copy(int maxPacked) {
        Map<Long, E> copy = new HashMap<>();
        newIterator(maxPacked).forEachRemaining(entry -> copy.put(entry.getKey(), entry.getValue()));
        return copy;
    }

    private synchronized Map<Long, E> unpacked() {
        return unpacked;
    }

    private synchronized EntryIterator<E> newIterator(int maxPacked) {
        return new EntryIterator<>(this, codec, new ArrayList<>(unpacked.entrySet()), packed, maxPacked);
    }

    /** Each use of it needs the log's lock. */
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
         * A stream must not rely on the size, because packed entries can go without the log's lock.
         */
        @Override
        public Spliterator<T> spliterator() {
            return Spliterators.spliteratorUnknownSize(iterator(), 0);
        }

        @Override
        public int size() {
            long listed = Math.min(packed.count(), owner.maxListed());
            return (int) Math.min(Integer.MAX_VALUE, unpackedCount() + listed);
        }
    }
}
