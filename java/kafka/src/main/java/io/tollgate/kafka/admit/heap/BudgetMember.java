package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.config.Settings;

/** One broker's membership in the JVM's {@link Budget}, from its startup to its shutdown. */
public interface BudgetMember extends AutoCloseable {
    /** Returns the guard that this broker's requests ask before they add producer state. */
    HeapGuard guard();

    /**
     * Whether the broker packs producer state, or is near its limit. Even a slow leak matters then.
     */
    boolean isShortOfHeap();

    /** Joins the budget, and applies the broker's settings to it. */
    void start(Settings settings);

    /** Applies settings that have changed while the broker runs. */
    void change(Settings settings);

    /** Returns the number of unexpected exceptions in the heap budget's code. */
    long faults();

    @Override
    void close();
}
