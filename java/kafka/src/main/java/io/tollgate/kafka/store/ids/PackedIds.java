package io.tollgate.kafka.store.ids;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;

/**
 * The packed transactional IDs of one partition: a sorted map from {@link IdRow#key} to values. It
 * is not thread-safe. A change that fails, as for lack of memory, has changed no row.
 */
final class PackedIds {
    /** The key before all others. */
    static final byte[] START = {};

    /**
     * The expired IDs of one block.
     *
     * @param next the key from which to look for more, or null after the last block
     */
    record Expired(List<String> names, byte[] next) {}

    /** Each block, under a key that is above all rows before it and not above its own. */
    private final TreeMap<byte[], IdBlock> blocks = new TreeMap<>(Arrays::compareUnsigned);

    private long heapBytes;

    /** Returns the values of this key, or null. */
    long[] get(byte[] key) {
        Map.Entry<byte[], IdBlock> entry = blocks.floorEntry(key);
        return entry == null ? null : entry.getValue().get(key);
    }

    /** Adds or replaces a row. Returns whether it has replaced one. */
    boolean put(byte[] key, long[] values) {
        Map.Entry<byte[], IdBlock> entry = blocks.floorEntry(key);
        if (entry == null) {
            add(START, new IdBlock(List.of(new IdRow(key, values))));
            return false;
        }
        if (entry.getValue().isFull()) {
            split(entry.getKey(), entry.getValue());
            entry = blocks.floorEntry(key);
        }
        return set(entry.getValue(), key, values);
    }

    /** Removes a row. Returns whether there was one. */
    boolean remove(byte[] key) {
        Map.Entry<byte[], IdBlock> entry = blocks.floorEntry(key);
        if (entry == null || !set(entry.getValue(), key, null)) {
            return false;
        }
        if (entry.getValue().isEmpty()) {
            blocks.remove(entry.getKey());
            heapBytes -= entry.getKey().length + entry.getValue().heapBytes();
        }
        return true;
    }

    private boolean set(IdBlock block, byte[] key, long[] values) {
        long before = block.heapBytes();
        boolean hadRow = block.set(key, values);
        heapBytes += block.heapBytes() - before;
        return hadRow;
    }

    private void split(byte[] key, IdBlock full) {
        List<IdRow> rows = full.rows();
        int half = rows.size() / 2;
        IdBlock low = new IdBlock(rows.subList(0, half));
        IdBlock high = new IdBlock(rows.subList(half, rows.size()));
        byte[] first = rows.get(half).key();
        // The new entry comes first: only it allocates, and so can fail.
        add(Arrays.copyOf(first, Arrays.mismatch(rows.get(half - 1).key(), first) + 1), high);
        blocks.put(key, low);
        heapBytes += low.heapBytes() - full.heapBytes();
    }

    private void add(byte[] key, IdBlock block) {
        blocks.put(key, block);
        heapBytes += key.length + block.heapBytes();
    }

    /** Returns the IDs that were last updated by this time, in the first block from this key on. */
    Expired expiredFrom(byte[] key, long timeMs) {
        Map.Entry<byte[], IdBlock> entry = blocks.ceilingEntry(key);
        if (entry == null) {
            return new Expired(List.of(), null);
        }
        return new Expired(entry.getValue().namesUpdatedBy(timeMs), blocks.higherKey(entry.getKey()));
    }

    /** Returns today's blocks, which any thread may read while this map changes. */
    Queue<IdBlock> snapshot() {
        Queue<IdBlock> copies = new ArrayDeque<>(blocks.size());
        blocks.values().forEach(block -> copies.add(block.snapshot()));
        return copies;
    }

    boolean isEmpty() {
        return blocks.isEmpty();
    }

    long heapBytes() {
        return heapBytes;
    }
}
