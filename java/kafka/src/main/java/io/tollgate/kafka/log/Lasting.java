package io.tollgate.kafka.log;

import java.util.concurrent.atomic.AtomicLong;

/** A trouble that gets one line in the log, for as long as it lasts. */
public final class Lasting {
    /** After so long without it, it is news again. */
    private static final long QUIET_MS = 3_600_000;

    private final AtomicLong seenMs = new AtomicLong(Long.MIN_VALUE / 2);

    /** Call it each time that the trouble is seen. */
    public boolean isNews(long nowMs) {
        return nowMs - seenMs.getAndSet(nowMs) >= QUIET_MS;
    }
}
