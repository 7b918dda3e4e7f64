package io.tollgate;

import java.util.Objects;

/**
 * Measures how many events come per second, over a window of N samples. Every method can be called
 * by any number of threads at once, takes no lock, and allocates nothing.
 *
 * <pre>{@code
 * WindowedRate rate = WindowedRate.create(WindowedRate.Policy.GRID, 2, 1000);
 * rate.record(1, nowMs);
 * double perSecond = rate.perSecond(nowMs);
 * }</pre>
 *
 * <p>Times are milliseconds from any origin. {@link ClockKind} has their rules. A
 * negative time throws. Closing works as in {@link Tollgate}.
 */
public final class WindowedRate extends NativeObject {
    /** When a sample starts, and how long it counts. The native side has the same order. */
    public enum Policy {
        /**
         * As in Kafka's pull request 12045: samples follow each other without gaps, from the first
         * event on.
         */
        GRID,
        /**
         * As in Kafka since 3.8: a sample starts at its first event, and counts while its last
         * event is in the window.
         */
        OVERLAP,
        /**
         * The window slides over the samples, and the oldest sample counts by the share that is
         * still inside. The error is at most the events of that sample.
         */
        SLIDING
    }

    private WindowedRate(long handle) {
        super(handle);
    }

    /**
     * Creates a rate without events, for a real clock. Loads the native library on the first use.
     *
     * @param samples 1 to 1000
     * @param sampleMs the length of a sample in milliseconds, 1 to 2592000000 (thirty days)
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static WindowedRate create(Policy policy, int samples, long sampleMs) {
        return create(policy, samples, sampleMs, ClockKind.REAL);
    }

    /** Does the same as {@link #create(Policy, int, long)}, for times of the given kind. */
    public static WindowedRate create(Policy policy, int samples, long sampleMs, ClockKind clockKind) {
        Objects.requireNonNull(policy, "policy");
        NativeLibrary.load(null);
        return new WindowedRate(make(policy.ordinal(), samples, sampleMs, clockKind.isEventTime()));
    }

    /**
     * Counts events.
     *
     * @param amount how many events, or their size, at least 0. A sample counts up to 2^40 - 1
     * @throws IllegalArgumentException for an amount below 0
     */
    public void record(long amount, long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        ensureNotNegative("amount", amount);
        record(openHandle(), amount, nowMs);
    }

    /** Returns the events per second, over {@link #windowMs}. Changes nothing. */
    public double perSecond(long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return perSecond(openHandle(), nowMs);
    }

    /** Returns the time over which {@link #perSecond} measures, in milliseconds, at least 1. */
    public long windowMs(long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return windowMs(openHandle(), nowMs);
    }

    /**
     * Returns Kafka's throttle time: {@code (rate - limit) / limit * window}, rounded. After that
     * time the rate can still be above the limit, even if no event came.
     *
     * @param perSecondLimit the highest rate that is not throttled
     * @return milliseconds; 0 if the rate is not above the limit, {@link Long#MAX_VALUE} if it is
     *     and the limit is not above 0
     */
    public long throttleMs(double perSecondLimit, long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return throttleMs(openHandle(), perSecondLimit, nowMs);
    }

    // Implemented in src/jni/windowed_rate.rs.

    private static native long make(int policy, int samples, long sampleMs, boolean isEventTime);

    private native void record(long handle, long amount, long nowMs);

    private native double perSecond(long handle, long nowMs);

    private native long windowMs(long handle, long nowMs);

    private native long throttleMs(long handle, double perSecondLimit, long nowMs);
}
