package io.tollgate.kafka.store.map;

import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.AbstractMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * An iterator over the entries that a {@link ProducerMap} had when the iterator was created: first
 * the unpacked ones, then the packed ones in the heap from the highest producer ID down, and then
 * those on disk. It holds one decoded {@link Chunk} at a time.
 *
 * <p>A packed entry is returned as a copy, so changing it in place does not affect the map.
 */
final class EntryIterator<E> implements Iterator<Map.Entry<Long, E>> {
    private final Map<Long, E> map;
    private final ProducerMap.Codec<E> codec;
    private final Iterator<Map.Entry<Long, E>> unpacked;

    // The remaining chunks, and the remaining entries of the current one. Both lists are consumed
    // from their ends.
    private final List<Chunk> chunks;
    private List<PackedEntry> chunkEntries = List.of();

    private long packedLeft;
    /** The producer ID that {@link #next} returned last. Null at first, and after a removal. */
    private Long lastReturnedId;

    EntryIterator(
            Map<Long, E> map,
            ProducerMap.Codec<E> codec,
            List<Map.Entry<Long, E>> unpacked,
            List<Chunk> chunks,
            int maxPacked) {
        this.map = map;
        this.codec = codec;
        this.unpacked = unpacked.iterator();
        this.chunks = chunks;
        this.packedLeft = maxPacked;
    }

    @Override
    public boolean hasNext() {
        while (!unpacked.hasNext() && chunkEntries.isEmpty() && packedLeft > 0 && !chunks.isEmpty()) {
            chunkEntries = chunks.remove(chunks.size() - 1).entries();
        }
        return unpacked.hasNext() || packedLeft > 0 && !chunkEntries.isEmpty();
    }

    @Override
    public Map.Entry<Long, E> next() {
        if (unpacked.hasNext()) {
            Map.Entry<Long, E> entry = unpacked.next();
            return toMapEntry(entry.getKey(), entry.getValue());
        }
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        PackedEntry entry = chunkEntries.remove(chunkEntries.size() - 1);
        packedLeft--;
        return toMapEntry(entry.producerId(), codec.fromPacked(entry));
    }

    private Map.Entry<Long, E> toMapEntry(Long producerId, E entry) {
        lastReturnedId = producerId;
        return new AbstractMap.SimpleEntry<>(producerId, entry) {
            private static final long serialVersionUID = 1L;

            @Override
            public E setValue(E other) {
                map.put(producerId, other);
                return super.setValue(other);
            }
        };
    }

    @Override
    public void remove() {
        if (lastReturnedId == null) {
            throw new IllegalStateException();
        }
        map.remove(lastReturnedId);
        lastReturnedId = null;
    }
}
