package io.tollgate.kafka.seen;

import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.function.IntFunction;

/**
 * A hash table of bitmaps that expire, with quadratic probing. A slot has the 64 bits, and a tag:
 *
 * <pre>| key: 38 bits | group: 6 bits | minute of the last change: 20 bits |</pre>
 *
 * <p>A key has {@value #PROBES} places. If all are taken, the table grows. At its limit, the group
 * with the most slots gives up its oldest of them. No slot becomes empty again, so a search may
 * stop at an empty one.
 */
final class BitmapTable {
    static final int GROUPS = 64;

    private static final int PROBES = 32;
    private static final int GROWTH = 8;
    private static final int SLOT_BYTES = 2 * Long.BYTES;
    private static final int GROUP_SHIFT = 20;
    private static final int KEY_SHIFT = 26;
    /** It wraps around after two years. At worst, an expired bitmap then counts again. */
    private static final long MINUTE_MASK = (1 << GROUP_SHIFT) - 1;

    private static final long LIFE_MINUTES = 30 * 24 * 60;
    private static final int NONE = -1;

    private final IntFunction<LongBuffer> allocator;
    private final int mostSlots;
    private final int[] slotsOfGroup = new int[GROUPS];
    private LongBuffer words = LongBuffer.allocate(2);
    /** The latest of all calls, because a slot from the future would seem very old. */
    private long minute = Long.MIN_VALUE;

    /**
     * @param mostBytes of all its buffers together, because only a collection frees the old ones
     * @param allocator returns so many bytes of zeros, or null
     */
    BitmapTable(long mostBytes, IntFunction<LongBuffer> allocator) {
        this.mostSlots = (int) (mostBytes / GROWTH * (GROWTH - 1) / SLOT_BYTES);
        this.allocator = allocator;
    }

    /** @param hash its highest 38 bits are the key */
    synchronized long get(long hash, long nowMs) {
        advance(nowMs);
        int slot = ownOrEmptySlot(hash);
        return slot != NONE && isLive(slot) ? bits(slot) : 0;
    }

    /** @return false if a live bitmap was dropped for want of room, which may be this one */
    synchronized boolean add(long hash, int group, long bits, long nowMs) {
        advance(nowMs);
        return put(hash >>> KEY_SHIFT << KEY_SHIFT | (long) group << GROUP_SHIFT | minute & MINUTE_MASK, bits);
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
        LongBuffer larger = slots() < mostSlots ? allocator.apply(nextSlots() * SLOT_BYTES) : null;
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
        for (int probe = 0; probe < PROBES; probe++) {
            int slot = place(tag, probe);
            if (bits(slot) == 0 || tag(slot) >>> KEY_SHIFT == tag >>> KEY_SHIFT) {
                return slot;
            }
        }
        return NONE;
    }

    private int victimFor(long tag) {
        int victim = place(tag, 0);
        for (int probe = 0; probe < PROBES; probe++) {
            int slot = place(tag, probe);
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
        int next = mostSlots;
        while (next / GROWTH > slots()) {
            next /= GROWTH;
        }
        return next;
    }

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
        minute = Math.max(minute, Math.floorDiv(nowMs, 60_000));
    }

    private int place(long tag, int probe) {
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
        return (minute - tag(slot)) & MINUTE_MASK;
    }

    private boolean isLive(int slot) {
        return age(slot) < LIFE_MINUTES;
    }

    private int groupSize(long tag) {
        return slotsOfGroup[groupOf(tag)];
    }

    private static int groupOf(long tag) {
        return (int) (tag >>> GROUP_SHIFT) & (GROUPS - 1);
    }
}
