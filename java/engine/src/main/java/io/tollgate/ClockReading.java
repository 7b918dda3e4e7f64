package io.tollgate;

import java.time.InstantSource;

/** Passes the time of a replaced clock with each call, so the library never calls back. Not API. */
final class ClockReading {
    /** Lets the library read the system's monotonic clock. */
    private static final long SYSTEM = -1;

    private ClockReading() {}

    /** @param replaced null for the system's clock */
    static long of(InstantSource replaced) {
        if (replaced == null) {
            return SYSTEM;
        }
        long millis = replaced.millis();
        // The lowest value is the watermark of a stream that has had no event. The library reads
        // its bits as "no time yet".
        if (millis < 0 && millis != Long.MIN_VALUE) {
            throw new IllegalArgumentException("the clock shows " + millis + " ms, but must show 0 or more");
        }
        return millis;
    }
}
