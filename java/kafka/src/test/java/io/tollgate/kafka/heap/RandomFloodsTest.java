package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The budget keeps its promises in floods that nobody has written down. The system properties
 * floods.seed and floods.seeds choose other floods, as {@code make test-policy} does.
 */
class RandomFloodsTest {
    static LongStream seeds() {
        long first = Long.getLong("floods.seed", 1);
        return LongStream.range(first, first + Long.getLong("floods.seeds", 50));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void the_state_is_bounded_harm_comes_in_order_and_bystanders_pass(long seed) {
        run(seed);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void a_steady_flood_is_foreseen_and_one_that_levels_off_raises_no_alarm(long seed) {
        try (ForecastRun run = new ForecastRun(seed)) {
            try {
                run.run();
            } catch (AssertionError e) {
                throw new AssertionError(
                        "%s.%nRepeat it with make test-policy SEED=%d SEEDS=1%n%s"
                                .formatted(e.getMessage(), seed, run.drawn),
                        e);
            }
        }
    }

    @Test
    void a_seed_gives_the_same_run_each_time() {
        assertEquals(run(8), run(8));
    }

    @Test
    void most_floods_have_a_budget_in_which_a_job_must_keep_committing() {
        long count = LongStream.rangeClosed(1, 50)
                .filter(seed -> Scenario.draw(FloodRun.randomOf(seed)).isLittle(FloodRun.COMMITTER_BYTES))
                .count();
        assertTrue(count > 25, count + " of 50");
    }

    private static FloodRun.Outcome run(long seed) {
        try (FloodRun run = new FloodRun(seed)) {
            try {
                return run.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError(
                        "%s, %s.%nRepeat it with make test-policy SEED=%d SEEDS=1%n%s"
                                .formatted(e.getMessage(), run.moment(), seed, run.scenario),
                        e);
            }
        }
    }
}
