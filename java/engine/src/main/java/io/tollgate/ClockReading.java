package io.tollgate;

import java.time.InstantSource;

/** Passes the time of a replaced clock with each call, so the library never calls back. Not API. */
final class ClockReading {
    /** Lets the library read the system's monotonic clock. */
    private static final long SYSTEM = -1;

    private ClockReading() {}

    /** @param replaced null for the system's clock */
    static long of(InstantSource replaced) {
        return replaced == null ? SYSTEM : Math.max(0, replaced.millis());
    }
}
