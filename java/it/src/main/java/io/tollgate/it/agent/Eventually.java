package io.tollgate.it.agent;

import io.tollgate.it.broker.Wait;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.management.JMException;

/** Assertions that wait. */
public final class Eventually {
    private static final long PATIENCE_S = 60;
    private static final Wait WAIT = new Wait(Duration.ofSeconds(PATIENCE_S), Duration.ofMillis(20));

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
        AtomicReference<Object> last = new AtomicReference<>();
        Callable<Boolean> reached = () -> {
            try {
                T value = reading.call();
                last.set(value);
                return holds.test(value);
            } catch (JMException e) {
                last.set(e);
                return false;
            }
        };
        WAIT.until(
                reached,
                () -> "expected " + expected + " within " + PATIENCE_S + " s, but the last reading was " + last.get());
    }
}
