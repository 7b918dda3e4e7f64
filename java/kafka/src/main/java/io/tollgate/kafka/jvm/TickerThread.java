package io.tollgate.kafka.jvm;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** A daemon thread, which does not keep the broker's JVM from ending. */
final class TickerThread implements Ticker {
    private static final long AFTER_FAULT_MS = 1_000;
    /** A flood may wake it all the time. It then leaves the processor to the clients in between. */
    private static final long LEAST_PAUSE_MS = 5;

    private final Semaphore wakeUps = new Semaphore(0);
    private volatile boolean closed;

    /** @param tick returns the milliseconds until it is due again */
    TickerThread(String name, LongSupplier tick, Consumer<Throwable> faults) {
        Thread thread = new Thread(() -> run(tick, faults), name);
        thread.setDaemon(true);
        thread.start();
    }

    private void run(LongSupplier tick, Consumer<Throwable> faults) {
        long waitMs = 0;
        while (true) {
            try {
                wakeUps.tryAcquire(waitMs, TimeUnit.MILLISECONDS);
                wakeUps.drainPermits();
                if (closed) {
                    return;
                }
                waitMs = tick.getAsLong() - LEAST_PAUSE_MS;
                Thread.sleep(LEAST_PAUSE_MS);
            } catch (Throwable e) {
                waitMs = AFTER_FAULT_MS;
                faults.accept(e);
            }
        }
    }

    @Override
    public void wake() {
        if (wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    @Override
    public void close() {
        closed = true;
        wakeUps.release();
    }
}
