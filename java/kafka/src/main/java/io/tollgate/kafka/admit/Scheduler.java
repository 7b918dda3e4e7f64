package io.tollgate.kafka.admit;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.jvm.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Runs periodic tasks on one thread. It is not the budget's, which waits for the locks of logs. */
final class Scheduler implements AutoCloseable {
    private static final class Task {
        private final long delayMs;
        private final Runnable action;
        private long dueMs;

        Task(long delayMs, Runnable action, long nowMs) {
            this.delayMs = delayMs;
            this.action = action;
            this.dueMs = nowMs + delayMs;
        }
    }

    private final Jvm jvm;
    private final Consumer<Throwable> faults;
    private final List<Task> tasks = new ArrayList<>();
    private volatile Ticker ticker;

    Scheduler(Jvm jvm, Consumer<Throwable> faults) {
        this.jvm = jvm;
        this.faults = faults;
    }

    /**
     * Call it before {@link #start}.
     *
     * @param delayMs from the end of one run to the start of the next
     */
    void every(long delayMs, Runnable task) {
        tasks.add(new Task(delayMs, task, jvm.nowMs()));
    }

    void start() {
        ticker = jvm.startTicker("tollgate-scheduler", this::runDue, faults);
    }

    /** @return the milliseconds until the next task is due */
    private long runDue() {
        long nextMs = Long.MAX_VALUE;
        for (Task task : tasks) {
            if (jvm.nowMs() >= task.dueMs) {
                try {
                    task.action.run();
                } catch (Throwable e) {
                    // The other tasks still run.
                    faults.accept(e);
                }
                task.dueMs = jvm.nowMs() + task.delayMs;
            }
            nextMs = Math.min(nextMs, task.dueMs);
        }
        return nextMs - jvm.nowMs();
    }

    @Override
    public void close() {
        if (ticker != null) {
            ticker.close();
        }
    }
}
