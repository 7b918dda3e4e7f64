package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.report.HeavyHitters.Counter;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeavyHittersTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 3, 10_000})
    void the_stated_error_holds_against_exact_counts(int mostWeight) {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            int counters = 1 + random.nextInt(40);
            int keys = 1 + random.nextInt(200);
            int additions = 1 + random.nextInt(3_000);
            HeavyHitters<Integer, Void> hitters = new HeavyHitters<>(counters);
            Map<Integer, Long> exact = new HashMap<>();
            long total = 0;
            for (int i = 0; i < additions; i++) {
                // Skewed, and the frequent keys change halfway.
                int key = (int) (keys * Math.pow(random.nextDouble(), 4) + 2 * i / additions * 7) % keys;
                long weight = 1 + random.nextInt(mostWeight);
                total += weight;
                hitters.add(key, weight, () -> null);
                exact.merge(key, weight, Long::sum);
            }
            assertEquals(Math.min(counters, exact.size()), hitters.size(), "seed " + seed);
            long error = exact.size() <= counters ? 0 : total / counters;
            for (Counter<Integer, Void> counter : hitters.counters()) {
                long count = exact.remove(counter.key());
                assertTrue(counter.atLeast() <= count && count <= counter.atMost(), "seed " + seed);
                assertTrue(counter.atMost() - counter.atLeast() <= error, "seed " + seed);
            }
            assertTrue(exact.values().stream().allMatch(count -> count <= error), "seed " + seed);
        }
    }
}
