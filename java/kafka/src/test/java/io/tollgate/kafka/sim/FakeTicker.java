package io.tollgate.kafka.sim;

import io.tollgate.kafka.jvm.Ticker;
import java.util.function.LongSupplier;

/** A thread of the agent in simulated time. It ticks only when the agent has asked for that. */
final class FakeTicker implements Ticker {
    private final LongSupplier tick;
    private long dueMs = Long.MIN_VALUE;
    private volatile boolean isWoken;
    private boolean isClosed;

    FakeTicker(LongSupplier tick) {
        this.tick = tick;
    }

    /** The thread gets a processor. */
    void tickIfDue(long nowMs) {
        if (!isClosed && (isWoken || nowMs >= dueMs)) {
            isWoken = false;
            dueMs = nowMs + tick.getAsLong();
        }
    }

    @Override
    public void wake() {
        isWoken = true;
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
