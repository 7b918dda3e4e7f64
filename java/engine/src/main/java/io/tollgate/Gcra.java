package io.tollgate;

/**
 * A strict token bucket, with a quota's arithmetic. A charge takes one token, or is refused and
 * gets the time until the next token. Every method can be called by any number of threads at once,
 * takes no lock, and allocates nothing. {@link TokenBucket} takes amounts, and can go below zero.
 *
 * <p>A bucket keeps its rate only if its capacity covers a step of the caller's clock. With a
 * capacity of 1 and steps of 4 ms, as few as 250 charges may pass per second.
 *
 * <p>Times are milliseconds from any origin. {@link ClockKind} has their rules.
 * A negative time throws. Closing works as in {@link Tollgate}.
 */
public final class Gcra extends NativeObject {
    private Gcra(long handle) {
        super(handle);
    }

    /**
     * Creates a full bucket for a real clock. Loads the native library on the first use.
     *
     * @param perHour new tokens per hour, a finite number above 0
     * @param capacity the highest number of tokens, finite and above 0; below 1 it counts as 1
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static Gcra full(double perHour, double capacity, long nowMs) {
        return full(perHour, capacity, nowMs, ClockKind.REAL);
    }

    /** Does the same as {@link #full(double, double, long)}, for times of the given kind. */
    public static Gcra full(double perHour, double capacity, long nowMs, ClockKind clockKind) {
        ensureNotNegative("nowMs", nowMs);
        NativeLibrary.load(null);
        return new Gcra(make(perHour, capacity, nowMs, clockKind.isEventTime()));
    }

    /**
     * Takes one token.
     *
     * @return 0 if it was taken; otherwise the milliseconds until there is a token, at least 1
     */
    public long charge(long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return charge(openHandle(), nowMs);
    }

    /** Returns the tokens now, with fractions: from 0 to the capacity. Changes nothing. */
    public double tokens(long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return tokens(openHandle(), nowMs);
    }

    // Implemented in src/jni/gcra.rs.

    private static native long make(double perHour, double capacity, long nowMs, boolean isEventTime);

    private native long charge(long handle, long nowMs);

    private native double tokens(long handle, long nowMs);
}
