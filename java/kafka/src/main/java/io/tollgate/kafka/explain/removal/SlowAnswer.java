package io.tollgate.kafka.explain.removal;

import io.tollgate.kafka.jvm.GuardedBy;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Computes an answer on a thread of its own, when somebody asks for it. That may take long, and
 * read from the broker's disks. So however often callers ask, the work pauses half of the time
 * after its first seconds, and it does not start again for twenty times as long as it has taken.
 */
final class SlowAnswer {
    /** The age in milliseconds up to which an earlier answer stands in for one that is late. */
    static final long MAX_AGE_MS = 15 * 60_000;

    private static final int REST_FACTOR = 20;

    private final Function<Runnable, String> work;
    private final LongSupplier clock;
    private final long patienceMs;

    /** Counts down when the latest run has ended. */
    @GuardedBy("this")
    private CountDownLatch ended = new CountDownLatch(0);

    @GuardedBy("this")
    private String latest;

    @GuardedBy("this")
    private long latestMs;

    @GuardedBy("this")
    private long restUntilMs = Long.MIN_VALUE;

    /**
     * Creates an answer that nobody has asked for yet.
     *
     * @param work computes the answer, and throws nothing. It gets a pause, which it runs often
     * @param patienceMs for how long a caller waits for the work, which does not pause until then
     */
    SlowAnswer(Function<Runnable, String> work, LongSupplier clock, long patienceMs) {
        this.work = work;
        this.clock = clock;
        this.patienceMs = patienceMs;
    }

    /** Returns the answer, or nothing if the work needs longer and has no recent answer. */
    Optional<String> get() {
        try {
            startIfDue().await(patienceMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return recent();
    }

    private synchronized CountDownLatch startIfDue() {
        if (ended.getCount() == 0 && clock.getAsLong() >= restUntilMs) {
            CountDownLatch next = new CountDownLatch(1);
            Thread thread = new Thread(() -> run(next), "tollgate-removal");
            thread.setDaemon(true);
            thread.start();
            ended = next;
        }
        return ended;
    }

    private synchronized Optional<String> recent() {
        return Optional.ofNullable(latest).filter(answer -> clock.getAsLong() - latestMs <= MAX_AGE_MS);
    }

    private void run(CountDownLatch own) {
        try {
            long beganMs = clock.getAsLong();
            String answer = work.apply(new Pause(beganMs + patienceMs));
            synchronized (this) {
                latest = answer;
                latestMs = clock.getAsLong();
                restUntilMs = latestMs + Math.min(MAX_AGE_MS, REST_FACTOR * (latestMs - beganMs));
            }
        } finally {
            own.countDown();
        }
    }

    /** Sleeps for as long as its thread has worked since the last pause. */
    private final class Pause implements Runnable {
        private long sinceMs;

        Pause(long firstMs) {
            sinceMs = firstMs;
        }

        @Override
        public void run() {
            long workedMs = clock.getAsLong() - sinceMs;
            if (workedMs > 0) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(workedMs));
                sinceMs = clock.getAsLong();
            }
        }
    }
}
