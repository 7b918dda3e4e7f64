package io.tollgate.kafka.keep.plan;

import static io.tollgate.kafka.keep.plan.Tuning.MIN_SHARE_FOR_LOADS;
import static io.tollgate.kafka.keep.plan.Tuning.SAMPLES_PER_WINDOW;

import io.tollgate.kafka.config.Capability;
import io.tollgate.kafka.config.Conditions;
import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Phase;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import java.util.Set;

/**
 * The settings in force for the heap, and the limits that follow from them. Logs that are loading
 * and logs that are open can have different policies ({@link Phase}).
 *
 * <p>The <i>thresholds</i> ({@link Limits}) are the sizes at which the agent packs and refuses.
 * They follow from the <i>share</i>: the fraction of the heap in {@code
 * producer.id.quota.heap.share}.
 *
 * @param loadLimits the thresholds of {@link #limitsForLoads}, which a small share does not lower
 * @param maxUnpackedBytes the size of all producer state above which even the entries of busy
 *     producers are packed. It is the refusal threshold, or less during startup if too little of
 *     the heap would stay free
 * @param mode the setting {@code producer.id.quota.mode}
 * @param allowed what the agent may do in that mode, such as pack or refuse
 * @param windowMs the time that counts as recent, as when the agent names the heaviest clients
 */
public record Policy(
        Limits limits,
        Limits loadLimits,
        long maxUnpackedBytes,
        Mode mode,
        Set<Capability> allowed,
        long windowMs,
        KafkaLimits kafka) {
    public static final Policy OFF =
            new Policy(Limits.NONE, Limits.NONE, 0, Mode.OFF, Set.of(), Jvm.WINDOW_MS, KafkaLimits.DEFAULTS);

    public static Policy of(
            Settings settings, Conditions conditions, Phase phase, long heapBytes, long workingBytes, long windowMs) {
        Set<Capability> allowed = Capability.allowed(conditions, phase);
        // In the modes observe and off, a load packs only to fit into the heap. So a small share
        // must not make it pack more.
        Limits limits = allowed.equals(Capability.allowed(conditions, Phase.RUNNING))
                ? limitsOf(settings.decimal(Setting.HEAP_SHARE), settings, heapBytes, workingBytes)
                : limitsForLoads(settings, heapBytes, workingBytes);
        if (!allowed.contains(Capability.COUNT) || limits.budget() == 0) {
            return OFF;
        }
        return new Policy(
                limits,
                limitsForLoads(settings, heapBytes, workingBytes),
                limits.refusalThreshold(),
                conditions.mode(),
                allowed,
                windowMs,
                settings.kafka());
    }

    /**
     * Returns the thresholds that apply to a restart: to writing producer snapshots, and to loading
     * them. They use a share of at least 25 %, so that a start without the agent gets the entries
     * that fit into the heap.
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

    /** Returns this policy for the startup, during which packing begins earlier in a small heap. */
    public Policy duringStartup(long heapBytes, long workingBytes) {
        long maxUnpacked = limits.maxUnpackedAtStartup(heapBytes, kafka.cleanerBytes() + workingBytes);
        return isOn() ? new Policy(limits, loadLimits, maxUnpacked, mode, allowed, windowMs, kafka) : this;
    }

    public boolean allows(Capability capability) {
        return allowed.contains(capability);
    }

    public boolean isOn() {
        return limits.budget() > 0;
    }

    /** Returns for how many milliseconds Kafka keeps unused state of this kind. */
    public long lifetimeMs(Kind kind) {
        return switch (kind) {
            case UNPACKED, PACKED -> kafka.producerIdMs();
            case TRANSACTIONS -> kafka.transactionMs();
            case TRANSACTIONAL_IDS -> kafka.transactionalIdMs();
            case SENSORS -> kafka.quotaWindowMs();
        };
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
