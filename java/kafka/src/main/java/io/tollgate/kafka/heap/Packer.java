package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.TrackedLog.Packed;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides how many entries stay unpacked, and packs the others. They get what the other state
 * leaves of the budget. Each look-up that unpacks an entry shows that this is too little, and adds
 * room for one more, up to two budgets. So producers that keep writing soon stay unpacked.
 */
final class Packer {
    /** For tests: so many bytes stay unpacked, whatever the budget. */
    private static final Long FIXED_ROOM = Long.getLong("tollgate.test.unpacked.bytes");

    // Parts of the budget:
    /** New entries always have this room, so that many of them are packed at once. */
    private static final int LEAST_ROOM_DIVISOR = 16;
    /** A round frees this much more than it must, so that the next one is not due at once. */
    private static final int AHEAD_DIVISOR = 32;
    /** Writers help only this far above the room, because they hold a lock. */
    private static final int HELP_DIVISOR = 8;

    /** The added room loses this part of itself each minute, which halves it in three hours. */
    private static final int DECAY_DIVISOR = 256;

    private static final long DECAY_MS = 60_000;
    private static final int ENTRIES_FOR_WRITER = 256;
    /** A round with fewer entries says little about their packed size. */
    private static final int ENTRIES_FOR_MEAN = 128;

    private final TrackedLogs logs;
    private final Usage usage;
    private final AtomicLong addedRoom = new AtomicLong();
    private final AtomicLong unpackings = new AtomicLong();
    private volatile boolean isHeapNearlyFull;

    /** Only for the thread that ticks. */
    private long decayedMs;

    Packer(TrackedLogs logs, Usage usage) {
        this.logs = logs;
        this.usage = usage;
    }

    static boolean hasFixedRoom() {
        return FIXED_ROOM != null;
    }

    void update(boolean isHeapNearlyFull, long nowMs) {
        this.isHeapNearlyFull = isHeapNearlyFull;
        if (nowMs - decayedMs >= DECAY_MS) {
            decayedMs = nowMs;
            addedRoom.updateAndGet(bytes -> bytes - (bytes + DECAY_DIVISOR - 1) / DECAY_DIVISOR);
        }
    }

    void willUnpack(Limits limits) {
        unpackings.incrementAndGet();
        addedRoom.updateAndGet(bytes -> Math.min(bytes + Limits.ENTRY_BYTES, limits.refuseAbove() - limits.budget()));
    }

    /** The bytes that unpacked entries may take. */
    long room(Limits limits) {
        if (FIXED_ROOM != null) {
            return FIXED_ROOM;
        }
        long left =
                Math.min(limits.budget() + addedRoom.get(), limits.refuseAbove()) - usage.firm() - usage.forTakeover();
        return Math.max(limits.budget() / LEAST_ROOM_DIVISOR, isHeapNearlyFull ? 0 : left);
    }

    boolean isDue(Limits limits) {
        return usage.unpacked() > room(limits);
    }

    /**
     * Cuts the logs with most unpacked entries down to one level. The caller must hold no log's
     * lock.
     *
     * @return how many entries it packed
     */
    long packFullest(Limits limits) {
        long[] held = logs.all().stream()
                .mapToLong(log -> log.size().unpackedEntries())
                .toArray();
        long keepBytes = room(limits) - limits.budget() / AHEAD_DIVISOR;
        return packDownTo(WaterLevel.of(held, keepBytes / Limits.ENTRY_BYTES));
    }

    /** Only packed entries can be forgotten, and idle ones must not hide among the others. */
    long packAll() {
        return packDownTo(0);
    }

    private long packDownTo(long entries) {
        Packed packed = Packed.NOTHING;
        for (TrackedLog log : logs.open()) {
            if (log.size().unpackedEntries() > entries) {
                packed = packed.and(log.pack(entries));
            }
        }
        return measured(packed);
    }

    /**
     * A thread that adds entries packs some of its own log, if the budget's thread lags behind or
     * cannot reach that log.
     *
     * @return how many entries it packed
     */
    long help(Limits limits, TrackedLog own) {
        long entries = own.size().unpackedEntries();
        if (own.isLoading()) {
            return entries >= TrackedLog.SLICE ? measured(own.pack(entries - TrackedLog.SLICE)) : 0;
        }
        return lagsBehind(limits) ? measured(own.pack(Math.max(0, entries - ENTRIES_FOR_WRITER))) : 0;
    }

    /** The same for a log that has just been loaded. A start may load thousands of small ones. */
    long helpAfterLoad(Limits limits, TrackedLog own) {
        return lagsBehind(limits) ? measured(own.pack(0)) : 0;
    }

    private boolean lagsBehind(Limits limits) {
        long slack = FIXED_ROOM != null ? 0 : limits.budget() / HELP_DIVISOR;
        return usage.unpacked() > room(limits) + slack;
    }

    private long measured(Packed packed) {
        if (packed.entries() >= ENTRIES_FOR_MEAN) {
            usage.setLatestBytesPerEntry(packed.bytes() / packed.entries());
        }
        return packed.entries();
    }

    long unpackings() {
        return unpackings.get();
    }
}
