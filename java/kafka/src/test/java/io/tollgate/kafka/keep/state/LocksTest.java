package io.tollgate.kafka.keep.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tollgate.kafka.keep.LogEvents;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** These tests also fail if the JVM runs without assertions. */
class LocksTest {
    private final FakeLog log = new FakeLog("t");
    private final HeapBudget budget = new FakeMachine().budget();
    private final BudgetProbe probe = new BudgetProbe(budget);
    private final TrackedLog tracked = log.in(budget);

    @Test
    void an_open_log_changes_only_under_its_lock() {
        tracked.open(log, cause -> {});
        assertThrows(
                AssertionError.class,
                () -> tracked.packing().addLoaded(List.of(), Entries.nonTransactionalOnes(0, 3), List.of()));
        assertEquals(0, log.entries());
        synchronized (log) {
            assertEquals(3, tracked.packing().addLoaded(List.of(), Entries.nonTransactionalOnes(0, 3), List.of()));
        }
    }

    @Test
    void only_the_thread_that_loads_a_log_packs_it() {
        tracked.beginLoad();
        log.append(1, 0);
        tracked.count();
        CompletableFuture<?> other =
                CompletableFuture.runAsync(() -> tracked.packing().pack(0), task -> new Thread(task).start());
        assertInstanceOf(
                AssertionError.class,
                assertThrows(ExecutionException.class, other::get).getCause());
        assertEquals(1, tracked.packing().pack(0).entries());
    }

    @Test
    void a_log_counts_from_its_load_to_its_close_and_a_dropped_one_until_the_next_load() {
        budget.configure(Simulation.settings(Map.of()));
        FakeLog ofSegment = new FakeLog("t");
        ofSegment.append(1, 0);
        ofSegment.append(2, 0);
        budget.events().added(ofSegment.in(budget), 2);
        assertEquals(2 * Limits.ENTRY_BYTES, probe.usage().all());
        log.append(1, 0);
        budget.events().added(tracked, 1);
        assertEquals(Limits.ENTRY_BYTES, probe.usage().all());
        budget.events().opened(tracked, log, cause -> {});
        assertEquals(Limits.ENTRY_BYTES, probe.usage().all());
        budget.events().closed(tracked);
        budget.events().added(tracked, 1);
        assertEquals(0, probe.usage().all());
    }

    @Test
    void kafka_needs_the_lock_only_while_a_log_is_open() {
        LogEvents events = budget.events();
        events.added(tracked, 1);
        events.opened(tracked, log, cause -> {});
        assertThrows(AssertionError.class, () -> events.added(tracked, 2));
        tracked.willUnpack();
        assertEquals(1, probe.faults());
        assertThrows(AssertionError.class, () -> events.willExpire(tracked, 0));
        events.closed(tracked);
        events.added(tracked, 3);
    }
}
