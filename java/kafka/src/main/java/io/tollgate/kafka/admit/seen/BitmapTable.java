package io.tollgate.kafka.admit.seen;

import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * A hash table from keys to 64-bit bitmaps, with quadratic probing. A bitmap is <i>live</i> for 30
 * days after its last change, and then expires. Each slot holds a bitmap and a 64-bit <i>tag</i>:
 *
 * <pre>| key: 38 bits | group: 6 bits | minute of the last change: 20 bits |</pre>
 *
 * <p>The caller assigns each key to a <i>group</i>, so that a flood of keys evicts mostly its own
 * group's bitmaps. A group's <i>size</i> is the number of slots that it has in the whole table.
 *
 * <p>A key may be in any of {@value #MAX_PROBES} slots. If all of those are live, the table grows.
 * If it cannot grow, it picks the largest of the groups that occur in those slots, and evicts that
 * group's oldest bitmap among them. If the new bitmap's own group is larger still, the new bitmap
 * is dropped instead.
 *
 * <p>No slot ever becomes empty again, so a search may stop at an empty slot.
 */
final class BitmapTable {
    static final int GROUPS = 64;

    private static final int MAX_PROBES = 32;
    private static final int GROWTH_FACTOR = 8;
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int GROUP_SHIFT = 20;
    private static final int KEY_SHIFT = 26;
    /**
     * The mask of a tag's timestamp, which counts minutes. The timestamp wraps around after two
     * years. At worst, an expired bitmap then seems live again.
     */
    private static final long MINUTE_MASK = (1 << GROUP_SHIFT) - 1;

    private static final long TTL_MINUTES = 30 * 24 * 60;
    private static final int NONE = -1;

    private final IntFunction<LongBuffer> allocator;
    private final int maxSlots;
    private final int[] slotsOfGroup = new int[GROUPS];
    private LongBuffer words = LongBuffer.allocate(2);
    /**
     * The latest time that any call has passed, in minutes. It never goes back, because a slot with
     * a timestamp in the future would seem very old.
     */
    private long nowMinute = Long.MIN_VALUE;

    /**
     * Creates an empty table.
     *
     * @param maxBytes the limit for all buffers that the table ever allocates, in bytes. Outgrown
     *     buffers count too, because only a garbage collection frees them
     * @param allocator returns a zeroed buffer of the given size in bytes, or null if there is no
     *     memory
     */
    BitmapTable(long maxBytes, IntFunction<LongBuffer> allocator) {
        this.maxSlots = (int) (maxBytes / GROWTH_FACTOR * (GROWTH_FACTOR - 1) / SLOT_BYTES);
        this.allocator = allocator;
    }

    /**
     * Returns a key's bitmap, or 0 if the key is absent or has expired.
     *
     * @param hash a hash whose highest 38 bits are the key
     */
    synchronized long get(long hash, long nowMs) {
        advance(nowMs);
        int slot = ownOrEmptySlot(hash);
        return slot != NONE && isLive(slot) ? bits(slot) : 0;
    }

    /**
     * Sets {@code bits} in a key's bitmap, and restarts that bitmap's 30 days.
     *
     * @param hash a hash whose highest 38 bits are the key
     * @return false if the table was full and lost a live bitmap, which may be the new one
     */
    synchronized boolean add(long hash, int group, long bits, long nowMs) {
        advance(nowMs);
        return put(hash >>> KEY_SHIFT << KEY_SHIFT | (long) group << GROUP_SHIFT | nowMinute & MINUTE_MASK, bits);
    }

    private boolean put(long tag, long bits) {
        int slot = ownOrEmptySlot(tag);
        if (slot != NONE) {
            write(slot, tag, isLive(slot) ? bits | bits(slot) : bits);
            return true;
        }
        int victim = victimFor(tag);
        if (!isLive(victim)) {
            write(victim, tag, bits);
            return true;
        }
        LongBuffer larger = slots() < maxSlots ? allocator.apply(nextSlots() * SLOT_BYTES) : null;
        if (larger != null) {
            boolean hasKeptAll = moveTo(larger);
            return put(tag, bits) && hasKeptAll;
        }
        if (groupSize(tag(victim)) >= groupSize(tag)) {
            write(victim, tag, bits);
        }
        return false;
    }

    private int ownOrEmptySlot(long tag) {
        for (int probe = 0; probe < MAX_PROBES; probe++) {
            int slot = probedSlot(tag, probe);
            if (bits(slot) == 0 || tag(slot) >>> KEY_SHIFT == tag >>> KEY_SHIFT) {
                return slot;
            }
        }
        return NONE;
    }

    /**
     * Returns the slot to overwrite for a new key: an expired slot if the key's probes find one,
     * and otherwise the oldest slot of the largest group among them.
     */
    private int victimFor(long tag) {
        int victim = probedSlot(tag, 0);
        for (int probe = 0; probe < MAX_PROBES; probe++) {
            int slot = probedSlot(tag, probe);
            if (!isLive(slot)) {
                return slot;
            }
            int largerBy = groupSize(tag(slot)) - groupSize(tag(victim));
            if (largerBy > 0 || largerBy == 0 && age(slot) > age(victim)) {
                victim = slot;
            }
        }
        return victim;
    }

    private int nextSlots() {
        int next = maxSlots;
        while (next / GROWTH_FACTOR > slots()) {
            next /= GROWTH_FACTOR;
        }
        return next;
    }

    /** Moves all bitmaps into a larger buffer, and returns whether every live one found a slot. */
    private boolean moveTo(LongBuffer larger) {
        LongBuffer old = words;
        words = larger;
        Arrays.fill(slotsOfGroup, 0);
        boolean hasKeptAll = true;
        while (old.hasRemaining()) {
            long tag = old.get();
            long bits = old.get();
            if (bits != 0) {
                hasKeptAll &= put(tag, bits);
            }
        }
        return hasKeptAll;
    }

    private void write(int slot, long tag, long bits) {
        if (bits(slot) != 0) {
            slotsOfGroup[groupOf(tag(slot))]--;
        }
        slotsOfGroup[groupOf(tag)]++;
        words.put(2 * slot, tag).put(2 * slot + 1, bits);
    }

    private void advance(long nowMs) {
        nowMinute = Math.max(nowMinute, Math.floorDiv(nowMs, 60_000));
    }

    private int probedSlot(long tag, int probe) {
        return (int) (((tag >>> KEY_SHIFT) + probe * (probe + 1) / 2) % slots());
    }

    private int slots() {
        return words.capacity() / 2;
    }

    private long tag(int slot) {
        return words.get(2 * slot);
    }

    private long bits(int slot) {
        return words.get(2 * slot + 1);
    }

    private long age(int slot) {
        return (nowMinute - tag(slot)) & MINUTE_MASK;
    }

    private boolean isLive(int slot) {
        return age(slot) < TTL_MINUTES;
    }

    private int groupSize(long tag) {
        return slotsOfGroup[groupOf(tag)];
    }

    private static int groupOf(long tag) {
        return (int) (tag >>> GROUP_SHIFT) & (GROUPS - 1);
    }
}
