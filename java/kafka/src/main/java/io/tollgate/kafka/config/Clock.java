package io.tollgate.kafka.config;

/** A monotonic clock: a change of the machine's time must not change quotas. */
public final class Clock {
    private static final long START = System.nanoTime();

    private Clock() {}

    /** Milliseconds since this class was loaded. */
    public static long nowMs() {
        return (System.nanoTime() - START) / 1_000_000;
    }
}
