package io.tollgate.kafka.explain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.status.Advice;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * An operator does what {@code status} says, in each mode and at each stage of a leak. No client
 * may then be worse off than the text has warned.
 */
class AdviceTest extends Simulation {
    private static final String SET_PACK = Setting.MODE.key + "=pack";
    /** The stages are reached in a smaller budget, so that each needs few entries. */
    private static final int SMALL = 2_000;
    /** The size of a transactional ID, in packed entries. */
    private static final int ENTRIES_FOR_ID = 11;

    private final List<FakeLog> leaky = topic("leaky", 1);
    private final Map<String, String> stored = new HashMap<>(Map.of(Setting.HEAP_SHARE.key, "0.05"));

    /** What mode enforce does about a leak, given its size in budgets. */
    enum Stage {
        PACKS(0.4),
        MOVES(4),
        /** Its producers leak transactional IDs, which cannot leave the heap. */
        REFUSES(2.3);

        private final double budgets;

        Stage(double budgets) {
            this.budgets = budgets;
        }
    }

    private record Harm(long lost, long refused, boolean isOffline) {}

    static Stream<Arguments> modesAndStages() {
        return Stream.of("enforce", "pack", "observe", "off")
                .flatMap(mode -> Stream.of(Stage.values()).map(stage -> Arguments.of(mode, stage)));
    }

    private void setMode(String mode) {
        stored.put(Setting.MODE.key, mode);
        change(settings(stored));
    }

    /** The leak reaches its size in a quarter of an hour. */
    private void leak(Stage stage, long durationMs) {
        double entries = stage.budgets * SMALL;
        run(durationMs, second -> {
            if (stage == Stage.REFUSES) {
                atRate(second, entries / ENTRIES_FOR_ID, () -> newTransactionalId("leak"));
            } else {
                atRate(second, entries, () -> produce("leak", 1, leaky));
            }
        });
    }

    private Harm harm() {
        return new Harm(broker.missing(), broker.refused(), broker.isOffline());
    }

    @ParameterizedTest
    @MethodSource("modesAndStages")
    void a_switch_that_status_names_harms_no_more_than_it_says(String mode, Stage stage) {
        setMode(mode);
        leak(stage, WINDOW);
        Advice advice = broker.status();
        if (advice.next().contains(SET_PACK)) {
            Harm before = harm();
            setMode("pack");
            leak(stage, MINUTE);
            assertEquals(before, harm(), advice.next());
            advice = broker.status();
            assertTrue(advice.exitStatus() < 2, advice.now());
        }
        if (!advice.next().contains("enforce")) {
            assertTrue(stage != Stage.REFUSES || mode.equals("enforce"), "nothing leads to enforce: " + advice);
            return;
        }

        // An impatient operator switches at once.
        Harm before = harm();
        setMode("enforce");
        leak(stage, MINUTE);
        Harm after = harm();
        String next = advice.next();
        assertEquals(new Harm(0, after.refused, false), after);
        assertTrue(after.refused == before.refused || next.contains("messages could fail"), next);
    }

    @Test
    void an_operator_who_waits_as_told_harms_nobody() {
        setMode("pack");
        leak(Stage.REFUSES, WINDOW);
        assertTrue(broker.status().next().contains("wait until LIMIT is below 90 %"));
        while (broker.jmx("HeapLimitPercent") >= 90) {
            run(HOUR, MINUTE, minute -> {});
        }
        Harm before = harm();
        setMode("enforce");
        run(MINUTE, second -> produce("fixed", 1, leaky));
        assertTrue(newTransactionalId("fixed"));
        assertEquals(before, harm());
        assertFalse(broker.status().now().contains("refuses"), broker.status().now());
    }

    @Test
    void status_names_the_way_to_end_refusals() {
        setMode("enforce");
        leak(Stage.REFUSES, WINDOW);
        Advice advice = broker.status();
        assertEquals("has a leaking client; refuses new producers", advice.now());
        assertTrue(advice.next().contains(SET_PACK) && advice.next().contains("heap can then fill"), advice.next());
    }

    @Test
    void a_warning_leads_to_the_client_of_a_leak_that_has_paused() {
        setMode("enforce");
        leak(Stage.MOVES, WINDOW);
        idle(2 * HOUR);
        Advice advice = broker.status();
        assertEquals("", broker.text("HeapTopClient"));
        assertEquals(1, advice.exitStatus());
        assertTrue(advice.next().contains("for 'WARN Tollgate'"), advice.next());
        assertTrue(lines("Tollgate packs").get(0).contains("user leak"), lines("")::toString);
    }
}
