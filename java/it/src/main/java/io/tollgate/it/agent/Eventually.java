package io.tollgate.it.agent;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;

/** Assertions that wait. */
public final class Eventually {
    private static final long PATIENCE_S = 60;

    private Eventually() {}

    /** Waits until a number is small enough. A failure shows the last one. */
    public static void assertAtMost(double most, Callable<? extends Number> reading) throws Exception {
        String expected = "at most " + most;
        assertEquals(expected, () -> {
            Number number = reading.call();
            return number.doubleValue() <= most ? expected : number;
        });
    }

    /** Waits until a reading is as expected. A JMX attribute may be missing at first. */
    public static void assertEquals(Object expected, Callable<?> reading) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_S);
        Object last = null;
        while (System.nanoTime() < deadline) {
            try {
                last = reading.call();
            } catch (JMException e) {
                last = e;
            }
            if (expected.equals(last)) {
                return;
            }
            Thread.sleep(20);
        }
        throw new AssertionError(
                "expected " + expected + " within " + PATIENCE_S + " s, but the last reading was " + last);
    }
}
