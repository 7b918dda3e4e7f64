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
 * The settings in force, and what they allow, for one heap and one {@link Phase}.
 *
 * @param evictionLimits the same as {@code limits}, except during startup
 * @param maxUnpackedBytes the highest that the limit of unpacked entries may be. It is the refusal
 *     threshold, but lower during startup if that would leave too little of the heap free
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
        // In the modes pack, observe and off, a start forgets only to fit into the heap. So a small
        // share must not make it forget more.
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
     * What a start can hold. Kafka's snapshots keep within these limits, too. A small share does
     * not lower them, because it does not change what a broker without the agent can load.
     */
    public static Limits limitsForLoads(Settings settings, long heapBytes, long workingBytes) {
        double share = Math.max(settings.decimal(Setting.HEAP_SHARE), MIN_SHARE_FOR_LOADS);
        return limitsOf(share, settings, heapBytes, workingBytes);
    }

    private static Limits limitsOf(double share, Settings settings, long heapBytes, long workingBytes) {
        return Limits.of(heapBytes, share, settings.kafka().cleanerBytes() + workingBytes);
    }

    /**
     * This policy, with two changes for startup. It forgets only what does not fit into the heap,
     * because a dynamic config may yet forbid forgetting. And it packs earlier in a small heap.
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

    /** For how long a new entry takes room that cannot be freed. */
    public long windowMs() {
        return Math.max(minIdleMs, MIN_WINDOW_MS);
    }

    /** The same for any kind of state. */
    public long windowMs(Kind kind) {
        return kind.windowMs.applyAsLong(this);
    }

    /** For how long Kafka may need a verification: its request waits, and is then under way. */
    public long verificationMs() {
        return 2 * kafka.requestMs();
    }

    /** The time between two marks of an {@code IdleClock}. */
    public long sampleIntervalMs() {
        return windowMs() / SAMPLES_PER_WINDOW;
    }
}
