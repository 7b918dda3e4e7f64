package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;

/**
 * The settings in force, for one heap.
 *
 * @param enforces false in mode observe, which changes nothing in Kafka
 * @param isOnlyForLoads see {@link #forLoads}
 */
record Policy(Limits limits, boolean enforces, boolean isOnlyForLoads, long minIdleMs, KafkaLimits kafka) {
    static final Policy OFF = new Policy(Limits.NONE, false, false, 0, KafkaLimits.DEFAULTS);

    private static final Long UNPACKED_IN_TESTS = Long.getLong("tollgate.test.unpacked.bytes");

    private static final double LEAST_SHARE_FOR_LOADS = 0.25;
    private static final int MARKS_IN_MIN_IDLE = 16;
    private static final long LEAST_WINDOW_MS = 1_000;

    static Policy of(Settings settings, long heapBytes, long workingBytes) {
        Limits limits = limitsOf(settings.decimal(Setting.HEAP_SHARE), settings, heapBytes, workingBytes);
        if (settings.mode() == Mode.OFF || limits.budget() == 0) {
            return OFF;
        }
        return new Policy(
                limits, settings.mode() == Mode.ENFORCE, false, settings.whole(Setting.MIN_IDLE), settings.kafka());
    }

    /**
     * For the loads of a broker that has packed before, while these settings do not protect it. Its
     * disks may hold more than its heap can, and a stored mode arrives only after the loads.
     *
     * <p>Kafka's snapshots keep within these limits, too. A small share does not lower them,
     * because it does not change what a broker without the agent can load.
     */
    static Policy forLoads(Settings settings, long heapBytes, long workingBytes) {
        double share = Math.max(settings.decimal(Setting.HEAP_SHARE), LEAST_SHARE_FOR_LOADS);
        return new Policy(
                limitsOf(share, settings, heapBytes, workingBytes),
                true,
                true,
                settings.whole(Setting.MIN_IDLE),
                settings.kafka());
    }

    private static Limits limitsOf(double share, Settings settings, long heapBytes, long workingBytes) {
        return Plan.limits(heapBytes, share, settings.kafka().cleanerBytes() + workingBytes);
    }

    boolean isOn() {
        return limits.budget() > 0;
    }

    /** Null, or the bytes that stay unpacked whatever the budget. */
    Long unpackedInTests() {
        return UNPACKED_IN_TESTS;
    }

    /** For how long a new entry takes room that cannot be freed. */
    long windowMs() {
        return Math.max(minIdleMs, LEAST_WINDOW_MS);
    }

    /** The same for any kind of state. */
    long windowMs(Kind kind) {
        return kind.windowMs.applyAsLong(this);
    }

    /** For how long Kafka may need a verification: its request waits, and is then under way. */
    long verificationMs() {
        return 2 * kafka.requestMs();
    }

    /** The time between two marks of an {@link IdleClock}. */
    long markMs() {
        return windowMs() / MARKS_IN_MIN_IDLE;
    }
}
