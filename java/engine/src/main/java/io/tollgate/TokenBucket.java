package io.tollgate;

/**
 * A token bucket for amounts, which can go below zero: the permissive and the strict quota of
 * KIP-599. Every method can be called by any number of threads at once, takes no lock, and
 * allocates nothing. {@link Gcra} takes one token at a time, and never goes below zero.
 *
 * <pre>{@code
 * TokenBucket bucket = TokenBucket.full(5.0, 500.0, 0);
 * bucket.charge(560.0, 0);  // 12000: milliseconds until the level is 0 again
 * bucket.tokens(0);         // -60.0
 * }</pre>
 *
 * <p>Times are milliseconds from any origin. {@link ClockKind} has their rules.
 * A negative time throws. A negative amount gives tokens back, up to the capacity, and NaN
 * counts as 0. Closing works as in {@link Tollgate}.
 */
public final class TokenBucket extends NativeObject {
    private TokenBucket(long handle) {
        super(handle);
    }

    /**
     * Creates a full bucket for a real clock. Loads the native library on the first use.
     *
     * @param perSecond new tokens per second, a finite number above 0
     * @param capacity the highest number of tokens, finite and above 0. Kafka uses N * W * Q, for N
     *     samples of W seconds and a quota of Q
     * @throws IllegalArgumentException names the setting, its value and its range
     * @throws TollgateNativeException if the native library cannot be used
     */
    public static TokenBucket full(double perSecond, double capacity, long nowMs) {
        return full(perSecond, capacity, nowMs, ClockKind.REAL);
    }

    /** Does the same as {@link #full(double, double, long)}, for times of the given kind. */
    public static TokenBucket full(double perSecond, double capacity, long nowMs, ClockKind clockKind) {
        ensureNotNegative("nowMs", nowMs);
        NativeLibrary.load(null);
        return new TokenBucket(make(perSecond, capacity, nowMs, clockKind.isEventTime()));
    }

    /**
     * Takes an amount, however many tokens there are.
     *
     * @return the milliseconds until there are 0 tokens again, rounded; 0 if there are 0 or more
     */
    public long charge(double amount, long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return charge(openHandle(), amount, nowMs);
    }

    /**
     * Takes an amount, unless there are fewer than 0 tokens. The amount may be larger than the
     * number of tokens.
     *
     * @return 0 if it was taken; otherwise the milliseconds until there are 0 tokens again, at
     *     least 1
     */
    public long chargeStrict(double amount, long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return chargeStrict(openHandle(), amount, nowMs);
    }

    /** Returns the tokens now: at most the capacity, and possibly below 0. Changes nothing. */
    public double tokens(long nowMs) {
        ensureNotNegative("nowMs", nowMs);
        return tokens(openHandle(), nowMs);
    }

    // Implemented in src/jni/token_bucket.rs.

    private static native long make(double perSecond, double capacity, long nowMs, boolean isEventTime);

    private native long charge(long handle, double amount, long nowMs);

    private native long chargeStrict(long handle, double amount, long nowMs);

    private native double tokens(long handle, long nowMs);
}
