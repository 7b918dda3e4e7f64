package io.tollgate.kafka.heap;

import io.tollgate.kafka.config.KafkaLimits;
import io.tollgate.kafka.config.Mode;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;

/**
 * The settings in force, for one heap.
 *
 * @param ofSnapshots the limits for Kafka's snapshots. A small share does not lower them, because
 *     it does not change what a broker without the agent can load
 * @param enforces false in mode observe, which changes nothing in Kafka
 */
record Policy(Limits limits, Limits ofSnapshots, boolean enforces, long minIdleMs, KafkaLimits kafka) {
    static final Policy OFF = new Policy(Limits.NONE, Limits.NONE, false, 0, KafkaLimits.DEFAULTS);

    private static final double LEAST_SHARE_FOR_SNAPSHOTS = 0.25;
    private static final int MARKS_IN_MIN_IDLE = 16;
    private static final long LEAST_WINDOW_MS = 1_000;

    static Policy of(Settings settings, long heapBytes, long workingBytes) {
        long reservedBytes = settings.kafka().cleanerBytes() + workingBytes;
        double share = settings.decimal(Setting.HEAP_SHARE);
        Limits limits = Limits.of(heapBytes, share, reservedBytes);
        if (settings.mode() == Mode.OFF || limits.budget() == 0) {
            return OFF;
        }
        return new Policy(
                limits,
                Limits.of(heapBytes, Math.max(share, LEAST_SHARE_FOR_SNAPSHOTS), reservedBytes),
                settings.mode() == Mode.ENFORCE,
                settings.whole(Setting.MIN_IDLE),
                settings.kafka());
    }

    boolean isOn() {
        return limits.budget() > 0;
    }

    /** For how long a new entry takes room that cannot be freed. */
    long windowMs() {
        return Math.max(minIdleMs, LEAST_WINDOW_MS);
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
