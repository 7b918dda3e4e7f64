package io.tollgate.kafka.heap.policy;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import java.util.Set;

/**
 * The settings in force for the heap, and the limits that follow from them. Logs that are loading
 * and logs that are open can have different policies ({@link Phase}).
 *
 * <p>The <i>thresholds</i> ({@link Limits}) are the sizes at which the agent packs, refuses, and
 * evicts active entries. They follow from the <i>share</i>: the fraction of the heap in {@code
 * producer.id.quota.heap.share}.
 *
 * @param evictionLimits the thresholds for eviction. They equal {@code limits}, except during
 *     startup
 * @param maxUnpackedBytes the size of all producer state above which even the entries of busy
 *     producers are packed. It is the refusal threshold, or less during startup if too little of
 *     the heap would stay free
 * @param mode the setting {@code producer.id.quota.mode}
 * @param allowed what the agent may do in that mode, such as pack or refuse
 * @param minIdleMs the time without a write after which an entry is idle
 */
public record Policy(
        Limits limits,
        Limits evictionLimits,
        long maxUnpackedBytes,
        Mode mode,
        Set<Capability> allowed,
        long minIdleMs,
        KafkaLimits kafka) {
    public static final Policy OFF =
            new Policy(Limits.NONE, Limits.NONE, 0, Mode.OFF, Set.of(), 0, KafkaLimits.DEFAULTS);

    private static final double MIN_SHARE_FOR_LOADS = 0.25;
    private static final int SAMPLES_PER_WINDOW = 16;
    private static final long MIN_WINDOW_MS = 1_000;

    public static Policy of(Settings settings, Conditions conditions, Phase phase, long heapBytes, long workingBytes) {
        Set<Capability> allowed = Capability.allowed(conditions, phase);
        // In the modes pack, observe and off, a load evicts only to fit into the heap. So a small
        // share must not make it evict more.
        Limits limits = allowed.equals(Capability.allowed(conditions, Phase.RUNNING))
                ? limitsOf(settings.decimal(Setting.HEAP_SHARE), settings, heapBytes, workingBytes)
                : limitsForLoads(settings, heapBytes, workingBytes);
        if (!allowed.contains(Capability.COUNT) || limits.budget() == 0) {
            return OFF;
        }
        return new Policy(
                limits,
                limits,
                limits.refusalThreshold(),
                conditions.mode(),
                allowed,
                settings.whole(Setting.MIN_IDLE),
                settings.kafka());
    }

    /**
     * Returns the thresholds that apply to a restart: to writing producer snapshots, and to loading
     * them. They use a share of at least 25 %, so that a restart does not lose entries that would
     * fit into the heap.
     */
    public static Limits limitsForLoads(Settings settings, long heapBytes, long workingBytes) {
        double share = Math.max(settings.decimal(Setting.HEAP_SHARE), MIN_SHARE_FOR_LOADS);
        return limitsOf(share, settings, heapBytes, workingBytes);
    }

    /**
     * Returns the most producer state that a broker without the agent is taken to hold, in bytes.
     * That is all of the heap that Kafka does not need for its work. A share below 25 % lowers it
     * to four budgets.
     */
    public static long stockLimit(Settings settings, long heapBytes, long workingBytes) {
        long usable = Math.max(heapBytes - workingBytes, Limits.scale(MIN_SHARE_FOR_LOADS, heapBytes));
        double share = settings.decimal(Setting.HEAP_SHARE);
        return share == 0 ? usable : Math.min(usable, Limits.scale(share / MIN_SHARE_FOR_LOADS, heapBytes));
    }

    private static Limits limitsOf(double share, Settings settings, long heapBytes, long workingBytes) {
        return Limits.of(heapBytes, share, settings.kafka().cleanerBytes() + workingBytes);
    }

    /**
     * Returns this policy with two changes for startup. For eviction, a share below 25 % counts as
     * 25 %, because a dynamic config that raises the share may not have arrived yet. And in a small
     * heap, packing begins earlier.
     */
    public Policy duringStartup(Settings settings, long heapBytes, long workingBytes) {
        Limits forLoads = limitsForLoads(settings, heapBytes, workingBytes);
        long maxUnpacked = limits.maxUnpackedAtStartup(heapBytes, kafka.cleanerBytes() + workingBytes);
        return isOn() ? new Policy(limits, forLoads, maxUnpacked, mode, allowed, minIdleMs, kafka) : this;
    }

    public boolean allows(Capability capability) {
        return allowed.contains(capability);
    }

    public boolean isOn() {
        return limits.budget() > 0;
    }

    /**
     * Returns the time after which a new entry is idle and may be evicted, in milliseconds. It is
     * at least a second.
     */
    public long windowMs() {
        return Math.max(minIdleMs, MIN_WINDOW_MS);
    }

    /**
     * Returns the time for which new state of this kind stays charged to the client that added it,
     * in milliseconds.
     */
    public long windowMs(Kind kind) {
        return kind.windowMs.applyAsLong(this);
    }

    /**
     * Returns for how many milliseconds Kafka may need a transaction's verification entry. That is
     * two request timeouts: one in a queue, and one in flight.
     */
    public long verificationMs() {
        return 2 * kafka.requestMs();
    }

    /**
     * Returns the milliseconds between two samples of each log's end offset, from which the agent
     * tells how long entries have been idle.
     */
    public long sampleIntervalMs() {
        return windowMs() / SAMPLES_PER_WINDOW;
    }
}
