package io.tollgate.it.agent;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.management.JMException;

/** Assertions that wait. */
public final class Eventually {
    private static final long PATIENCE_S = 60;

    private Eventually() {}

    public static void assertAtMost(double most, Callable<? extends Number> reading) throws Exception {
        assertThat("at most " + most, reading, number -> number.doubleValue() <= most);
    }

    public static void assertAtLeast(double least, Callable<? extends Number> reading) throws Exception {
        assertThat("at least " + least, reading, number -> number.doubleValue() >= least);
    }

    public static void assertAbove(double bound, Callable<? extends Number> reading) throws Exception {
        assertThat("more than " + bound, reading, number -> number.doubleValue() > bound);
    }

    public static void assertContains(String part, Callable<String> text) throws Exception {
        assertThat("a text with '" + part + "'", text, whole -> whole.contains(part));
    }

    public static void assertEquals(Object expected, Callable<?> reading) throws Exception {
        assertThat(expected.toString(), reading, expected::equals);
    }

    /** A failure shows the last reading. A JMX attribute may be missing at first. */
    public static <T> void assertThat(String expected, Callable<T> reading, Predicate<? super T> holds)
            throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_S);
        Object last = null;
        while (System.nanoTime() < deadline) {
            try {
                T value = reading.call();
                if (holds.test(value)) {
                    return;
                }
                last = value;
            } catch (JMException e) {
                last = e;
            }
            Thread.sleep(20);
        }
        throw new AssertionError(
                "expected " + expected + " within " + PATIENCE_S + " s, but the last reading was " + last);
    }
}
