package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The budget keeps its promises in floods that nobody has written down. The system properties
 * floods.seed and floods.seeds choose other floods, as {@code make test-policy} does.
 */
class RandomFloodsTest {
    /** Those that each flood has needed. */
    private static final List<Set<FloodExcuse>> EXCUSES = new ArrayList<>();

    static LongStream seeds() {
        long first = Long.getLong("floods.seed", 1);
        return LongStream.range(first, first + Long.getLong("floods.seeds", 50));
    }

    /** With the first one, so that a single seed can be repeated. */
    static LongStream everyFourthSeed() {
        long first = seeds().findFirst().orElseThrow();
        return seeds().filter(seed -> (seed - first) % 4 == 0);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void no_entry_is_lost_the_state_is_bounded_and_light_clients_pass(long seed) {
        EXCUSES.add(run(seed).excuses());
    }

    @AfterAll
    static void no_excuse_is_common() {
        List<String> common = new ArrayList<>();
        for (FloodExcuse excuse : FloodExcuse.values()) {
            long count =
                    EXCUSES.stream().filter(ofFlood -> ofFlood.contains(excuse)).count();
            int limit = excuse.limit(EXCUSES.size());
            String line = "%s excuses %d of %d floods; the limit is %d".formatted(excuse, count, EXCUSES.size(), limit);
            System.out.println(line);
            if (count > limit) {
                common.add(line);
            }
        }
        assertEquals(List.of(), common);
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

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("everyFourthSeed")
    void crashes_and_restarts_in_a_leak_lose_no_entry_and_get_nobody_refused(long seed) {
        RestartRun.Drawn drawn = RestartRun.Drawn.of(Simulation.randomOf(seed));
        try {
            RestartRun.check(drawn);
        } catch (AssertionError e) {
            throw new AssertionError(
                    "%s.%nRepeat it with make test-policy SEED=%d SEEDS=1%n%s".formatted(e.getMessage(), seed, drawn),
                    e);
        }
    }

    @Test
    void a_seed_gives_the_same_run_each_time() {
        assertEquals(run(8), run(8));
    }

    @Test
    void most_floods_have_a_budget_in_which_a_job_must_keep_committing() {
        long count = LongStream.rangeClosed(1, 50)
                .mapToObj(seed -> Scenario.draw(Simulation.randomOf(seed)))
                .filter(scenario -> scenario.isLight(LightClients.COMMITTER_BYTES, scenario.budgetBytes()))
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
