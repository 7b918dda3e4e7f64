package io.tollgate.kafka.keep.plan;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.Simulation;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Compares the sum with a list of all amounts, over drawn calls and pauses. */
class SlidingSumTest {
    private static final long WINDOW_MS = 8_000;

    @Test
    void an_amount_counts_for_the_whole_window_and_at_most_an_eighth_longer() {
        for (long seed = 1; seed <= 20; seed++) {
            Random random = Simulation.randomOf(seed);
            SlidingSum sum = new SlidingSum();
            TreeMap<Long, Long> addedAt = new TreeMap<>();
            long nowMs = 0;
            for (int call = 0; call < 200; call++) {
                // Most pauses are short, and some outlast the window.
                nowMs += random.nextLong(3 * WINDOW_MS) >> random.nextInt(8);
                if (random.nextBoolean()) {
                    long amount = random.nextLong(1, 1_000);
                    sum.add(amount, nowMs, WINDOW_MS);
                    addedAt.merge(nowMs, amount, Long::sum);
                } else {
                    long min = addedSince(nowMs - WINDOW_MS, addedAt);
                    long max = addedSince(nowMs - WINDOW_MS * 9 / 8, addedAt);
                    long actual = sum.get(nowMs, WINDOW_MS);
                    assertTrue(
                            min <= actual && actual <= max,
                            "seed " + seed + ": " + actual + " is not between " + min + " and " + max);
                }
            }
        }
    }

    private static long addedSince(long sinceMs, TreeMap<Long, Long> addedAt) {
        return addedAt.tailMap(sinceMs).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }
}
