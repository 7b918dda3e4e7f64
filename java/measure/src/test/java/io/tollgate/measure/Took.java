package io.tollgate.measure;

import java.io.Serializable;
import java.lang.management.ManagementFactory;

/**
 * How long something took.
 *
 * @param ms by the clock, with collections and with other work of the machine
 * @param cpuMs processor time of the thread that did it
 */
public record Took(double ms, double cpuMs) implements Serializable {
    /** @return a start for {@link #since}, on the same thread */
    public static Took now() {
        long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        return new Took(System.nanoTime() / 1e6, cpuNanos / 1e6);
    }

    public static Took since(Took start) {
        Took now = now();
        return new Took(now.ms - start.ms, now.cpuMs - start.cpuMs);
    }
}
