package io.tollgate.kafka.heap.steps;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.MaxMinFairShare;
import io.tollgate.kafka.heap.policy.Plan;
import io.tollgate.kafka.heap.policy.Policy;
import io.tollgate.kafka.heap.state.Planner;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLog.Packed;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.StepReporter.Step;
import io.tollgate.kafka.jvm.Jvm;

/** Packs the entries for which the {@link Plan} has no room. */
public final class Packer {
    private final Jvm jvm;
    private final Planner planner;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StepReporter steps;

    public Packer(Jvm jvm, Planner planner, TrackedLogs logs, Usage usage, StepReporter steps) {
        this.jvm = jvm;
        this.planner = planner;
        this.logs = logs;
        this.usage = usage;
        this.steps = steps;
    }

    /**
     * Cuts the logs with most unpacked entries down to one level. The caller holds no log's lock.
     */
    public void tick(Plan plan) {
        if (usage.current(Kind.UNPACKED) <= plan.unpackedLimit().bytes()) {
            return;
        }
        if (!plan.policy().allows(Capability.PACK)) {
            steps.needed(Step.PACK, plan.policy(), usage.all(), 0, jvm.nowMs());
            return;
        }
        long[] entries = logs.all().stream()
                .mapToLong(log -> log.size().unpackedEntries())
                .toArray();
        long level = MaxMinFairShare.of(entries, plan.unpackedLimit().target() / Limits.ENTRY_BYTES);
        report(usage.all(), packDownTo(level));
    }

    /** @return how many entries it packed */
    public long packDownTo(long entriesInEachLog) {
        Packed packed = Packed.NOTHING;
        for (TrackedLog log : logs.open()) {
            if (log.size().unpackedEntries() > entriesInEachLog) {
                packed = packed.and(log.pack(entriesInEachLog));
            }
        }
        return measured(packed);
    }

    /**
     * A thread that adds entries packs a slice of its own log, if the budget's thread lags behind
     * or cannot reach that log. A load waits until it has a whole slice, which is much faster.
     *
     * @return by how many bytes the packed entries have grown
     */
    public long assist(Plan plan, TrackedLog own) {
        long entries = own.size().unpackedEntries();
        boolean waits = own.isLoading() && entries < TrackedLog.SLICE;
        return waits ? 0 : assist(plan, own, Math.max(0, entries - TrackedLog.SLICE));
    }

    /** The same for a log that has just been loaded. A start may load thousands of small ones. */
    public void assistAfterLoad(Plan plan, TrackedLog own) {
        assist(plan, own, 0);
    }

    private long assist(Plan plan, TrackedLog own, long keepEntries) {
        if (!plan.policy().allows(Capability.PACK)
                || usage.current(Kind.UNPACKED) <= plan.unpackedLimit().assistAbove()) {
            return 0;
        }
        long usedBytes = usage.all();
        Packed packed = own.pack(keepEntries);
        report(usedBytes, measured(packed));
        return packed.bytes();
    }

    /** Whether these bytes would take the unpacked entries over their limit, if it may pack. */
    public boolean isTooMuchAtOnce(TrackedLog log, long furtherBytes) {
        Plan plan = planner.current(log.phase());
        long bytes = usage.current(Kind.UNPACKED) + furtherBytes;
        return plan.policy().allows(Capability.PACK)
                && bytes > plan.unpackedLimit().bytes();
    }

    /** @param usedBytes the producer state before these entries were packed */
    public void report(long usedBytes, long entries) {
        Policy policy = planner.policy();
        // If only a start packs, its own lines say so.
        if (entries > 0 && policy.allows(Capability.PACK)) {
            steps.needed(Step.PACK, policy, usedBytes, entries, jvm.nowMs());
        }
    }

    private long measured(Packed packed) {
        usage.addPacked(packed);
        return packed.entries();
    }
}
