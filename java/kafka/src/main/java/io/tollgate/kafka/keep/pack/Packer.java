package io.tollgate.kafka.keep.pack;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.MaxMinFairShare;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.LogPacking;
import io.tollgate.kafka.keep.state.LogPacking.Packed;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;

/**
 * Packs entries when the unpacked ones exceed their limit in the {@link Plan}.
 *
 * <p>The background thread normally does that. If it falls behind, or cannot reach a log that is
 * still loading, the thread that adds the entries <i>assists</i>: it packs entries of its own log.
 */
public final class Packer {
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final KeepListener listener;

    public Packer(HeapState heap, KeepListener listener) {
        this.planner = heap.planner();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.listener = listener;
    }

    /**
     * Packs entries on the background thread. It takes them from the logs with the most unpacked
     * entries, until those all have the same number. The caller holds no log's lock.
     */
    public void tick(Plan plan) {
        if (usage.current(Kind.UNPACKED) <= plan.unpackedLimit().bytes()) {
            return;
        }
        if (!plan.policy().allows(Capability.PACK)) {
            listener.packed(plan.policy(), usage.all(), 0);
            return;
        }
        long[] entries = logs.all().stream()
                .mapToLong(log -> log.size().unpackedEntries())
                .toArray();
        long level = MaxMinFairShare.of(entries, plan.unpackedLimit().target() / Limits.ENTRY_BYTES);
        report(usage.all(), packDownTo(level));
    }

    /**
     * Packs each open log down to this number of unpacked entries, and returns how many entries it
     * packed.
     */
    public long packDownTo(long entriesInEachLog) {
        Packed packed = Packed.NOTHING;
        for (TrackedLog log : logs.open()) {
            if (log.size().unpackedEntries() > entriesInEachLog) {
                packed = packed.and(log.packing().pack(entriesInEachLog));
            }
        }
        return measured(packed);
    }

    /**
     * Packs up to {@link LogPacking#SLICE} entries of the caller's log, if the unpacked entries are
     * far above their limit. A log that is loading packs only whole slices of that size, which is
     * much faster than packing single entries.
     *
     * @return the bytes by which the packed entries have grown
     */
    public long assist(Plan plan, TrackedLog own) {
        long entries = own.size().unpackedEntries();
        boolean waits = own.isLoading() && entries < LogPacking.SLICE;
        return waits ? 0 : assist(plan, own, Math.max(0, entries - LogPacking.SLICE));
    }

    /**
     * Packs all entries of a log that has just been loaded, if the unpacked entries are far above
     * their limit. {@link #assist} skips small logs while they load, and a broker may have
     * thousands of them.
     */
    public void assistAfterLoad(Plan plan, TrackedLog own) {
        assist(plan, own, 0);
    }

    private long assist(Plan plan, TrackedLog own, long keepEntries) {
        if (!plan.policy().allows(Capability.PACK)
                || usage.current(Kind.UNPACKED) <= plan.unpackedLimit().assistAbove()) {
            return 0;
        }
        long usedBytes = usage.all();
        Packed packed = own.packing().pack(keepEntries);
        report(usedBytes, measured(packed));
        return packed.bytes();
    }

    /**
     * Whether these further bytes would take the unpacked entries over their limit. It is false in
     * a mode that does not pack.
     */
    public boolean isTooMuchAtOnce(TrackedLog log, long furtherBytes) {
        Plan plan = planner.current(log.phase());
        long bytes = usage.current(Kind.UNPACKED) + furtherBytes;
        return plan.policy().allows(Capability.PACK)
                && bytes > plan.unpackedLimit().bytes();
    }

    /**
     * Tells the listener that entries were packed.
     *
     * @param usedBytes the size of producer state before these entries were packed
     */
    public void report(long usedBytes, long entries) {
        Policy policy = planner.policy();
        // If the mode packs only while logs load, the messages about those loads say so.
        if (entries > 0 && policy.allows(Capability.PACK)) {
            listener.packed(policy, usedBytes, entries);
        }
    }

    private long measured(Packed packed) {
        usage.addPacked(packed);
        return packed.entries();
    }
}
