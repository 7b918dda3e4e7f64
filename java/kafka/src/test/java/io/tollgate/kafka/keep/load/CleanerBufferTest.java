package io.tollgate.kafka.keep.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CleanerBufferTest {
    private static final int BYTES = 1_000;

    private final FakeMachine machine = new FakeMachine();
    private Policy policy = Policy.OFF;
    private final CleanerBuffer buffer = new CleanerBuffer(machine, () -> policy, machine::heapBytes);

    private void load(long bytes, int threads, String mode) {
        Map<String, String> settings = Map.of(
                "log.cleaner.enable",
                "true",
                "log.cleaner.dedupe.buffer.size",
                Long.toString(bytes),
                "log.cleaner.threads",
                Integer.toString(threads),
                "producer.id.quota.mode",
                mode);
        buffer.expectCleaner();
        policy = Simulation.policy(Simulation.settings(settings), machine.heapBytes(), 0);
        buffer.hold();
    }

    @Test
    void each_thread_of_the_cleaner_gets_its_part_once() {
        load(2 * BYTES, 2, "enforce");
        load(2 * BYTES, 2, "enforce");
        assertEquals(BYTES, buffer.take(BYTES).remaining());
        assertEquals(BYTES, buffer.take(BYTES).remaining());
        assertNull(buffer.take(BYTES));
    }

    @Test
    void a_heap_full_of_garbage_does_not_cost_the_buffer() {
        load(BYTES, 1, "enforce");
        System.gc();
        assertNotNull(buffer.take(BYTES));
    }

    @Test
    void a_load_can_have_the_buffer_if_the_budget_does_not_fit_beside_it() {
        int bytes = (int) (machine.heapBytes() - Simulation.BUDGET_BYTES + 1);
        load(bytes, 1, "enforce");
        System.gc();
        assertNull(buffer.take(bytes));
    }

    /** Returns the budget of a starting broker that has replayed these producers of one log. */
    private HeapBudget afterReplayOf(int producers) {
        HeapBudget budget = machine.budget();
        budget.configure(Simulation.settings(Map.of(
                "log.cleaner.enable", "true",
                "log.cleaner.dedupe.buffer.size", Integer.toString(2 * BYTES),
                "log.cleaner.threads", "2")));
        machine.isStarting = true;
        new BudgetProbe(budget).join(new GuardedBroker(machine, List::of));
        budget.cleanerBuffer().expectCleaner();
        FakeLog log = new FakeLog("loaded");
        for (long id = 0; id < producers; id++) {
            log.append(id, machine.wallMs());
            budget.events().added(log.in(budget), id);
        }
        return budget;
    }

    @Test
    void a_broker_below_its_budget_leaves_the_whole_heap_to_the_recovery() {
        assertNull(afterReplayOf(Simulation.UNPACKED).cleanerBuffer().take(BYTES));
    }

    @Test
    void a_buffer_that_no_cleaner_has_taken_is_freed_after_startup() {
        HeapBudget budget = afterReplayOf(2 * Simulation.UNPACKED);
        new BudgetProbe(budget).tick();
        System.gc();
        assertNotNull(budget.cleanerBuffer().take(BYTES));

        machine.isStarting = false;
        new BudgetProbe(budget).tick();
        System.gc();
        assertNull(budget.cleanerBuffer().take(BYTES));
    }

    @Test
    void a_stored_setting_with_another_size_frees_all() {
        load(2 * BYTES, 2, "enforce");
        assertNull(buffer.take(2 * BYTES));
        assertNull(buffer.take(BYTES));
    }

    @Test
    void nothing_is_held_once_the_cleaner_runs() {
        assertNull(buffer.take(BYTES));
        load(BYTES, 1, "enforce");
        assertNull(buffer.take(BYTES));
    }

    @Test
    void nothing_is_held_in_mode_observe_or_beyond_the_heap() {
        load(BYTES, 1, "observe");
        load(1L << 40, 1, "enforce");
        assertNull(buffer.take(BYTES));
    }
}
