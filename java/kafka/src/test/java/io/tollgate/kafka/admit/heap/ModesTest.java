package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What each mode and share does about a flood, and what a change of them does. */
class ModesTest extends Simulation {
    private final FakeLog log = log("flooded");

    @Test
    void mode_observe_changes_nothing_and_says_what_it_would_do() {
        change(settings(Map.of(Setting.MODE.key, "observe")));
        run(WINDOW, second -> atRate(second, 3 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(3 * BUDGET, stateInEntries());
        assertFalse(budget.events().needsSlices(log.in(budget), 100 * BUDGET));
        assertEquals(0, probe.usage().packedEntries());
        assertEquals(1, lines("Tollgate in mode observe would pack producers").size());
        assertEquals(1, lines("").size());

        change(settings(Map.of()));
        idle(MINUTE);
        assertEquals(3 * BUDGET, stateInEntries());
        assertTrue(broker.stateBytes() <= BUDGET_BYTES);
    }

    @Test
    void mode_pack_refuses_nobody_and_says_that_it_is_due() {
        change(settings(Map.of(Setting.MODE.key, "pack")));
        machine.transactionalIds = 2 * BUDGET;
        run(WINDOW, second -> assertTrue(newTransactionalId("leak")));
        assertEquals(
                1, lines("Tollgate in mode pack would refuse new producers").size());
        assertEquals(2, broker.jmx("HeapStep"));
        assertTrue(broker.jmx("HeapRefusals") > 0);
        assertEquals(0, broker.jmx("HeapStepTaken") + broker.jmx("RefusedForHeap"));

        change(settings(Map.of()));
        assertEquals(0, broker.jmx("HeapStep"), "mode enforce has done nothing yet");
        run(MINUTE, second -> newTransactionalId("leak"));
        assertEquals(2, broker.jmx("HeapStepTaken"));
        assertEquals(1, lines("Tollgate in mode pack would no longer").size());
    }

    @Test
    void the_first_tick_after_mode_off_brings_the_state_below_the_budget() {
        change(settings(Map.of(Setting.MODE.key, "off")));
        fill(log, 0, 3 * BUDGET);
        change(settings(Map.of()));
        broker.advance(0);
        assertTrue(broker.stateBytes() <= BUDGET_BYTES, broker.stateBytes() + " bytes");
        assertEquals(0, broker.missing());
    }

    @Test
    void a_share_of_0_switches_all_off_and_another_share_holds_at_once() {
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0")));
        run(WINDOW, second -> atRate(second, 3 * BUDGET, () -> assertTrue(produce("leak", 1, List.of(log)))));
        assertEquals(3 * BUDGET, stateInEntries());
        assertEquals(List.of("Tollgate's heap budget is now off, so producer state can fill the heap"), lines(""));

        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.125")));
        idle(2 * MINUTE);
        assertTrue(broker.stateBytes() <= BUDGET_BYTES / 2, broker.stateBytes() + " bytes");
        assertEquals(3 * BUDGET, stateInEntries());
    }

    @Test
    void a_share_that_leaves_no_heap_for_the_ceiling_gets_a_warning() {
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.5")));
        assertEquals(List.of(), lines("Tollgate's heap budget is too large"));
        change(settings(Map.of(Setting.HEAP_SHARE.key, "0.75")));
        assertEquals(1, lines("Tollgate's heap budget is too large").size());
    }
}
