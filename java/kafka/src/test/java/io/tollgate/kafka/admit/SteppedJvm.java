package io.tollgate.kafka.admit;

import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A JVM whose clock stands still until a test advances it. The agent's periodic tasks run then. */
final class SteppedJvm implements Jvm {
    private final class SteppedTicker implements Ticker {
        private final LongSupplier tick;
        private long dueMs;

        SteppedTicker(LongSupplier tick) {
            this.tick = tick;
        }

        @Override
        public void wake() {
            dueMs = nowMs;
        }

        @Override
        public void close() {
            tickers.remove(this);
        }
    }

    static final long HEAP_BYTES = 6L << 30;

    int freeDescriptors = 100_000;
    boolean canStartThreads = true;
    /** How often any of the agent's threads has woken up. */
    int wakeUps;

    private final List<SteppedTicker> tickers = new ArrayList<>();
    /** It starts at the real time, which {@code LiveQuotas} passes to the engine. */
    private volatile long nowMs = Clock.nowMs();

    /** Lets time pass, and runs each tick in the millisecond in which it is due. */
    void advance(long ms) {
        for (long endMs = nowMs + ms; nowMs < endMs; ) {
            nowMs++;
            for (SteppedTicker ticker : tickers) {
                if (ticker.dueMs <= nowMs) {
                    wakeUps++;
                    ticker.dueMs = nowMs + ticker.tick.getAsLong();
                }
            }
        }
    }

    /** Returns the number of the agent's periodic threads that have started and not ended. */
    int threads() {
        return tickers.size();
    }

    @Override
    public Ticker startTicker(String name, LongSupplier tick, Consumer<Throwable> faults) {
        if (!canStartThreads) {
            throw new IllegalStateException("on purpose");
        }
        SteppedTicker ticker = new SteppedTicker(tick);
        tickers.add(ticker);
        return ticker;
    }

    @Override
    public int freeDescriptors() {
        return freeDescriptors;
    }

    @Override
    public long heapBytes() {
        return HEAP_BYTES;
    }

    @Override
    public Reading afterCollection() {
        return new Reading(0, 0, HEAP_BYTES);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long wallMs() {
        return nowMs;
    }

    @Override
    public long secret() {
        return 1;
    }

    @Override
    public Executor background() {
        return Runnable::run;
    }
}
