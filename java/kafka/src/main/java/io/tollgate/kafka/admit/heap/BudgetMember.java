package io.tollgate.kafka.admit.heap;

import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.report.Suspect;
import java.util.Optional;
import java.util.function.Predicate;

/** One broker's membership in the JVM's {@link Budget}, from its startup to its shutdown. */
public interface BudgetMember extends AutoCloseable {
    /** Returns the guard that this broker's requests ask before they add producer state. */
    HeapGuard guard();

    /**
     * Returns the application that has added most entries lately, if it may be a leak. It may if
     * the broker packs entries, or if its user has brought many new producer IDs.
     */
    Optional<Suspect> possibleLeak(Predicate<String> hasManyIds);

    /** Joins the budget, and applies the broker's settings to it. */
    void start(Settings settings);

    /** Applies settings that have changed while the broker runs. */
    void change(Settings settings);

    /** Returns the number of unexpected exceptions in the heap budget's code. */
    long faults();

    @Override
    void close();
}
