package io.tollgate.kafka.guard;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Runs periodic tasks on one daemon thread, which does not keep the broker's JVM from ending. */
final class Scheduler implements AutoCloseable {
    private final ScheduledThreadPoolExecutor executor;
    private final Consumer<Throwable> faults;

    Scheduler(Consumer<Throwable> faults) {
        this.faults = faults;
        executor = new ScheduledThreadPoolExecutor(1, runnable -> {
            Thread thread = new Thread(runnable, "tollgate-scheduler");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** @param delayMs from the end of one run to the start of the next */
    void every(long delayMs, Runnable task) {
        executor.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (Throwable e) {
                        // The executor drops a task that throws.
                        faults.accept(e);
                    }
                },
                delayMs,
                delayMs,
                TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
