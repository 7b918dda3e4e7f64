package io.tollgate.kafka.heap;

import io.tollgate.kafka.heap.StepReporter.Step;
import io.tollgate.kafka.heap.TrackedLog.Packed;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Packs. It decides how many entries stay unpacked: they get what the other state leaves of the
 * budget. Each look-up that unpacks an entry shows that this is too little, and adds room for one
 * more, up to two budgets. So producers that keep writing soon stay unpacked.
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

    private final Jvm jvm;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StepReporter steps;
    private final Runnable wakeBudget;
    private final AtomicLong addedRoom = new AtomicLong();
    private final AtomicLong unpackings = new AtomicLong();

    /** Only for the thread that ticks. */
    private long decayedMs;

    Packer(Jvm jvm, TrackedLogs logs, Usage usage, StepReporter steps, Runnable wakeBudget) {
        this.jvm = jvm;
        this.logs = logs;
        this.usage = usage;
        this.steps = steps;
        this.wakeBudget = wakeBudget;
    }

    static boolean hasFixedRoom() {
        return FIXED_ROOM != null;
    }

    /** Packs what has no room. The caller must hold no log's lock. */
    void tick(Thresholds thresholds, long nowMs) {
        decay(nowMs);
        if (!isDue(thresholds)) {
            return;
        }
        Policy policy = thresholds.policy();
        if (policy.enforces()) {
            report(policy, usage.all(), packFullest(thresholds));
        } else {
            steps.needed(Step.PACK, policy, usage.all(), 0, StepReporter.NO_IDLE_TIME, jvm.nowMs());
        }
    }

    private void decay(long nowMs) {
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
    private long room(Thresholds thresholds) {
        if (FIXED_ROOM != null) {
            return FIXED_ROOM;
        }
        Limits limits = thresholds.limits();
        long left =
                Math.min(limits.budget() + addedRoom.get(), limits.refuseAbove()) - usage.firm() - usage.forTakeover();
        return Math.max(limits.budget() / LEAST_ROOM_DIVISOR, thresholds.isHeapNearlyFull() ? 0 : left);
    }

    private boolean isDue(Thresholds thresholds) {
        return usage.unpacked() > room(thresholds);
    }

    /** Whether Kafka must not hold so many further entries at once. */
    boolean isTooMuchAtOnce(Thresholds thresholds, long entries) {
        return thresholds.policy().enforces() && usage.unpacked() + entries * Limits.ENTRY_BYTES > room(thresholds);
    }

    /** Other state has grown, which leaves less room for unpacked entries. */
    void wakeIfDue(Thresholds thresholds) {
        if (thresholds.policy().enforces() && isDue(thresholds)) {
            wakeBudget.run();
        }
    }

    /**
     * Cuts the logs with most unpacked entries down to one level.
     *
     * @return how many entries it packed
     */
    private long packFullest(Thresholds thresholds) {
        long[] held = logs.all().stream()
                .mapToLong(log -> log.size().unpackedEntries())
                .toArray();
        long keepBytes = room(thresholds) - thresholds.limits().budget() / AHEAD_DIVISOR;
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
     */
    void help(Thresholds thresholds, TrackedLog own) {
        if (thresholds.policy().enforces() && isDue(thresholds)) {
            report(thresholds.policy(), usage.all(), packSome(thresholds, own));
            wakeBudget.run();
        }
    }

    private long packSome(Thresholds thresholds, TrackedLog own) {
        long entries = own.size().unpackedEntries();
        if (own.isLoading()) {
            return entries >= TrackedLog.SLICE ? measured(own.pack(entries - TrackedLog.SLICE)) : 0;
        }
        return lagsBehind(thresholds) ? measured(own.pack(Math.max(0, entries - ENTRIES_FOR_WRITER))) : 0;
    }

    /** The same for a log that has just been loaded. A start may load thousands of small ones. */
    void helpAfterLoad(Thresholds thresholds, TrackedLog own) {
        if (thresholds.policy().enforces() && lagsBehind(thresholds)) {
            report(thresholds.policy(), usage.all(), measured(own.pack(0)));
        }
    }

    private boolean lagsBehind(Thresholds thresholds) {
        long slack = FIXED_ROOM != null ? 0 : thresholds.limits().budget() / HELP_DIVISOR;
        return usage.unpacked() > room(thresholds) + slack;
    }

    /** @param usedBytes the producer state before these entries were packed */
    void report(Policy policy, long usedBytes, long entries) {
        // The line for each loaded log speaks for the others.
        if (entries > 0 && !policy.isOnlyForLoads()) {
            steps.needed(Step.PACK, policy, usedBytes, entries, StepReporter.NO_IDLE_TIME, jvm.nowMs());
        }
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
