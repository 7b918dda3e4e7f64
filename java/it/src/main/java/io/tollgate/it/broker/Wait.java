package io.tollgate.it.broker;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** Polls a condition, and fails the test if it does not hold within the timeout. */
public record Wait(Duration timeout, Duration pause) {
    public void until(String what, Callable<Boolean> reached) throws Exception {
        until(reached, () -> "waited " + timeout.toSeconds() + " s for " + what);
    }

    public void until(Callable<Boolean> reached, Supplier<String> failure) throws Exception {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!reached.call()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError(failure.get());
            }
            Thread.sleep(pause.toMillis());
        }
    }
}
