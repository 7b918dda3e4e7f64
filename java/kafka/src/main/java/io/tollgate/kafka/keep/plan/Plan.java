package io.tollgate.kafka.keep.plan;

import static io.tollgate.kafka.keep.plan.Limits.scale;
import static io.tollgate.kafka.keep.plan.Tuning.NEAR_REFUSALS_SLACKS;
import static io.tollgate.kafka.keep.plan.Tuning.PACKED_DIVISOR;
import static io.tollgate.kafka.keep.plan.Tuning.REPLAN_RATIO;
import static io.tollgate.kafka.keep.plan.Tuning.SENSOR_BUDGET_DIVISOR;
import static io.tollgate.kafka.keep.plan.Tuning.SENSOR_FREE_DIVISOR;
import static io.tollgate.kafka.keep.plan.Tuning.SLACK_RATIO;

import io.tollgate.kafka.config.Capability;
import java.util.List;

/**
 * The decision that keeps producer state within the heap. {@link #of} computes it as a pure
 * function of the settings and the current usage. Other classes enforce it, as far as {@code
 * producer.id.quota.mode} allows. {@link Tuning} has its constants, and docs/design.md gives the
 * reasons for its three rules:
 *
 * <ol>
 *   <li>Over the <i>budget</i>, by default 25 % of the heap, entries and finished
 *       transactional IDs are <i>packed</i>: compressed without loss.
 *   <li>When packed entries fill their part of the budget, they move to disk, into the
 *       <i>store</i>.
 *   <li>The heaviest clients are refused only if what cannot leave the heap reaches the <i>refusal
 *       threshold</i>, by default half of the heap, or if the disk that they write to is
 *       nearly full.
 * </ol>
 *
 * <p>State that cannot leave the heap is <i>pinned</i>. That is <i>transaction state</i> (open
 * transactions, verifications, and transactional IDs at their packed size), the <i>sensors</i> that
 * Kafka keeps for client quotas, and the store's index. The plan names no client: it only says
 * which kinds of state are limited.
 *
 * <p>The <i>background thread</i> ({@code tollgate-heap}) packs and moves. If it falls behind,
 * Kafka's threads that append to a log or load it <i>assist</i>: they do a part of that work.
 *
 * @param unpackedLimit the limit on unpacked entries; the excess is packed
 * @param canGrowUnpackedLimit whether that limit can still grow. It grows when Kafka looks up
 *     packed entries, so that busy producers stay unpacked
 * @param packedLimit the limit on the packed entries in the heap; the excess moves to disk
 * @param sensorLimit the limit on sensors, above which idle ones are removed
 * @param pinned the state that cannot leave the heap, after a coordinator failover
 * @param rateLimitedKinds the kinds of state for which heavy clients are rate-limited
 */
public record Plan(
        Policy policy,
        UsageSnapshot usage,
        SizeLimit unpackedLimit,
        boolean canGrowUnpackedLimit,
        SizeLimit packedLimit,
        SizeLimit sensorLimit,
        Amounts pinned,
        List<Kind> rateLimitedKinds) {

    /** Returns the slack in bytes. */
    public static long slackOf(Limits limits) {
        return scale(SLACK_RATIO, limits.budget());
    }

    /** Returns the plan for this usage. */
    public static Plan of(Policy policy, UsageSnapshot usage) {
        long slack = slackOf(policy.limits());
        Amounts state = usage.afterFailover();

        // 1. Unpacked entries get what other producer state leaves of the budget. Each recent
        // lookup of a packed entry adds space for one more, so that the working set stays unpacked.
        long wantedTotal = policy.limits().budget() + usage.recentUnpacks() * Limits.ENTRY_BYTES;
        long maxTotal = usage.isHeapNearlyFull() ? 0 : policy.maxUnpackedBytes() - state.of(Kind.SENSORS);
        SizeLimit unpacked = SizeLimit.of(Math.min(wantedTotal, maxTotal) - state.incompressible(), slack);

        // 2. Packed entries get half of the budget, and less as pinned state fills the heap.
        Amounts alwaysPinned = alwaysPinned(usage);
        SizeLimit packed = SizeLimit.of(packedBytes(policy, usage, alwaysPinned), slack);

        // 3. Packed entries that should move and cannot are pinned, too.
        long unmovable = usage.store().isBeyondStockLimit() ? usage.blockedBytes() : usage.movableBytes();
        Amounts pinned = alwaysPinned.plus(Kind.PACKED, unmovable > packed.bytes() ? unmovable : 0);
        boolean isDiskFull = usage.blockedBytes() > packed.bytes();

        return new Plan(
                policy,
                usage,
                unpacked,
                wantedTotal < maxTotal,
                packed,
                SizeLimit.of(sensorBytes(policy.limits(), usage), slack),
                pinned,
                kindsToLimit(policy, usage, pinned, isDiskFull));
    }

    /** Returns the state that stays in the heap even if all packed entries move to disk. */
    private static Amounts alwaysPinned(UsageSnapshot usage) {
        return Amounts.from(kind -> switch (kind) {
            case UNPACKED -> 0;
            case PACKED -> usage.indexBytes();
            case TRANSACTIONS, TRANSACTIONAL_IDS, SENSORS ->
                usage.afterFailover().of(kind);
        });
    }

    /** Returns the size of the packed entries in the heap above which they move to disk. */
    private static long packedBytes(Policy policy, UsageSnapshot usage, Amounts alwaysPinned) {
        long threshold = policy.limits().forAdmission(usage).refusalThreshold();
        long room = Math.min(threshold, policy.maxUnpackedBytes()) - alwaysPinned.of(Kind.ALL);
        return Math.min(policy.limits().budget(), room) / PACKED_DIVISOR;
    }

    /** Returns the kinds of state for which heavy clients are rate-limited. */
    private static List<Kind> kindsToLimit(Policy policy, UsageSnapshot usage, Amounts pinned, boolean isDiskFull) {
        long slack = slackOf(policy.limits());
        long threshold = policy.limits().forAdmission(usage).refusalThreshold();
        return Kind.ALL.stream()
                .filter(kind -> policy.isOn() && kind != Kind.UNPACKED && pinned.of(kind) >= slack)
                .filter(kind -> pinnedFor(kind, pinned, usage) >= threshold || kind == Kind.PACKED && isDiskFull)
                .toList();
    }

    /**
     * Returns the pinned bytes that decide on refusing this kind. A failover brings only
     * transaction state, so no other kind is refused to make room for it.
     */
    private static long pinnedFor(Kind kind, Amounts pinned, UsageSnapshot usage) {
        return pinned.of(Kind.ALL) - (kind.isTransactionState() ? 0 : usage.failoverBytes());
    }

    /** Returns the size of all sensors above which idle ones are removed. */
    private static long sensorBytes(Limits limits, UsageSnapshot usage) {
        long free = limits.refusalThreshold() - usage.current().all();
        return Math.min(limits.budget() / SENSOR_BUDGET_DIVISOR, free / SENSOR_FREE_DIVISOR);
    }

    /** Returns the bytes that the heap has for new pinned state while the broker refuses. */
    public long headroom() {
        return policy.limits().forAdmission(usage).headroom();
    }

    /** Returns the size of pinned state from which the heaviest clients are refused. */
    public long refusalThreshold() {
        return policy.limits().forAdmission(usage).refusalThreshold();
    }

    /** Whether blocked log directories have more packed entries than may stay in the heap. */
    public boolean isDiskFull() {
        return usage.blockedBytes() > packedLimit.bytes();
    }

    /**
     * Returns the disks on whose space the broker depends. Within the stock limit it depends on
     * none, and neither does it in a mode that moves no entries.
     */
    public List<DiskUse> disksInUse() {
        boolean movesEntries = policy.allows(Capability.PACK) && usage.store().isBeyondStockLimit();
        return movesEntries ? usage.store().disks() : List.of();
    }

    /**
     * Whether entries are rate-limited only where they go to a blocked log directory. That is so
     * until the heap itself reaches the refusal threshold.
     */
    public boolean limitsOnlyBlockedDirectories() {
        return rateLimitedKinds.contains(Kind.PACKED) && pinnedFor(Kind.PACKED, pinned, usage) < refusalThreshold();
    }

    /** Returns the kinds of state that are rate-limited for the heap, and not just for a disk. */
    public List<Kind> kindsLimitedForHeap() {
        return rateLimitedKinds.stream()
                .filter(kind -> kind != Kind.PACKED || !limitsOnlyBlockedDirectories())
                .toList();
    }

    /** Returns the bytes by which a kind of state may grow or shrink before a new plan is due. */
    public long replanBytes() {
        return scale(REPLAN_RATIO, policy.limits().budget());
    }

    /** Whether pinned state is about to reach the refusal threshold. Idle verifications then go. */
    public boolean isNearRefusals() {
        long margin = NEAR_REFUSALS_SLACKS * slackOf(policy.limits());
        return pinned.of(Kind.ALL) >= refusalThreshold() - margin;
    }

    /**
     * Whether the heap cannot hold packed entries that find no place on disk. A small budget does
     * not lower this limit, because a log directory fails for it.
     */
    public boolean isAboveCeiling() {
        Limits limits = policy.loadLimits();
        long bytes = usage.current().incompressible() + usage.current().of(Kind.SENSORS);
        return usage.movableBytes() > packedLimit.assistAbove() && bytes > limits.ceiling() + slackOf(limits);
    }

    /** Whether producer state exceeds the budget, or would after a coordinator failover. */
    public boolean isOverBudget() {
        return usage.afterFailover().all() > policy.limits().budget();
    }

    /** Whether the background thread has entries to pack or to move, or sensors to remove. */
    public boolean hasWork() {
        Amounts current = usage.current();
        return policy.allows(Capability.PACK)
                && (current.of(Kind.UNPACKED) > unpackedLimit.bytes()
                        || usage.movableBytes() > packedLimit.bytes()
                        || current.of(Kind.SENSORS) > sensorLimit.bytes());
    }
}
