package io.tollgate.kafka.admit;

import io.tollgate.Principal;
import io.tollgate.Refusal;
import io.tollgate.Tollgate;
import io.tollgate.kafka.config.Account;

/**
 * The tokens of one account, as one of its clients sees them.
 *
 * @param isShared whether the engine shares the tokens between sources, the heaviest last
 * @param source the number of the client's source
 */
record Bucket(Account account, Tollgate engine, Principal principal, boolean isShared, long source) {
    /** A key that is no producer ID, to ask why a new one would be refused. */
    private static final long NO_PRODUCER = -1;

    /** Takes a token unless the engine knows the producer ID, and returns the engine's decision. */
    long track(long producerId, long nowMs) {
        return isShared
                ? engine.trackFrom(principal, source, producerId, nowMs)
                : engine.track(principal, producerId, nowMs);
    }

    /** Returns the milliseconds until there is a token after so many others. Charges nothing. */
    long waitMs(int ahead, long nowMs) {
        long waitMs =
                isShared ? engine.waitMsFrom(principal, source, ahead, nowMs) : engine.waitMs(principal, ahead, nowMs);
        return waitMs > 0 && refusal(NO_PRODUCER, nowMs) == Refusal.OVERFLOW ? 0 : waitMs;
    }

    /** Returns whether the engine has refused a producer ID for its quota, and not for room. */
    boolean isOverQuota(long producerId, long nowMs) {
        Refusal refusal = refusal(producerId, nowMs);
        // Without a reason, a token or a place has come since. Only the quota counts its refusals.
        return refusal == Refusal.QUOTA
                || refusal == Refusal.NONE && engine.stats(principal, nowMs).throttled() > 0;
    }

    private Refusal refusal(long producerId, long nowMs) {
        return isShared
                ? engine.refusal(principal, source, producerId, nowMs)
                : engine.refusal(principal, producerId, nowMs);
    }
}
