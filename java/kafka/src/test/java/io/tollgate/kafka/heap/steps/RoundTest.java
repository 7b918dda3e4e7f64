package io.tollgate.kafka.heap.steps;

import static io.tollgate.kafka.heap.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import io.tollgate.kafka.heap.sim.TinyBroker;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Kafka goes on between two steps of a round. */
class RoundTest {
    private static final int BUDGET = 10_000;
    private static final long NEW = 1L << 40;

    private final TinyBroker broker = new TinyBroker(BUDGET);
    private final FakeLog log = broker.log("clicks");

    private void addIdle(int entries) {
        broker.addPacked(log, entries, HOUR);
        broker.letBecomeIdle(log);
    }

    /** Runs a round of the background thread. The action runs once, after the first eviction. */
    private void forget(Runnable meanwhile) {
        Runnable nothing = () -> {};
        broker.machine.duringPause = () -> {
            if (log.entries() < log.added) {
                broker.machine.duringPause = nothing;
                meanwhile.run();
            }
        };
        broker.forget();
        assertEquals(nothing, broker.machine.duringPause, "the action has not run");
    }

    @Test
    void a_producer_that_writes_during_a_round_stays() {
        addIdle(2 * BUDGET);
        forget(() -> {
            broker.write(log, 9_000, 0);
            broker.tracked(log).pack(0);
        });
        assertEquals(List.of(false, true, false), List.of(log.has(8_999), log.has(9_000), log.has(9_001)));
    }

    @Test
    void a_round_does_not_wait_for_the_lock_of_the_log() throws Exception {
        addIdle(2 * BUDGET);
        FutureTask<?> round = new FutureTask<>(broker::forget, null);
        synchronized (log) {
            new Thread(round).start();
            round.get(1, TimeUnit.MINUTES);
        }
        assertTrue(log.entries() <= BUDGET);
    }

    @Test
    void new_entries_stay_although_a_truncation_has_given_them_the_chosen_offsets() {
        addIdle(2 * BUDGET);
        forget(() -> {
            broker.truncate(log);
            broker.addPacked(log, 2 * BUDGET, 0);
        });
        assertEquals(2 * BUDGET, log.entries());
    }

    @Test
    void a_writer_that_takes_over_steps_of_a_round_leads_to_no_more_harmful_tier() {
        addIdle(3 * BUDGET);
        FakeLog busy = broker.log("busy");
        forget(() -> {
            int before = log.entries();
            LongStream.range(NEW, NEW + 1_000).forEach(id -> broker.write(busy, id, 0));
            assertTrue(log.entries() < before, "the writer has not assisted");
        });
        assertEquals(BUDGET, log.entries(), BUDGET / 10);
        broker.assertPromises();
    }

    @Test
    void a_round_stops_when_another_log_has_freed_the_bytes() {
        broker.addPacked(log, 2 * BUDGET, 0);
        FakeLog deleted = broker.log("deleted");
        broker.addPacked(deleted, 3 * BUDGET / 2, 0);
        assertThatRoundStopsAfter(() -> broker.budget.events().closed(broker.tracked(deleted)));
    }

    @Test
    void a_round_stops_when_the_mode_no_longer_forgets() {
        addIdle(3 * BUDGET);
        assertThatRoundStopsAfter(() -> broker.budget.configure(TinyBroker.MODE_PACK));
    }

    private void assertThatRoundStopsAfter(Runnable change) {
        AtomicLong left = new AtomicLong();
        forget(() -> {
            change.run();
            left.set(log.entries());
        });
        assertEquals(left.get(), log.entries());
    }

    @Test
    void a_trickle_of_idle_entries_does_not_hold_up_the_last_resort() {
        broker.addPacked(log, 3 * BUDGET, 0);
        FakeLog moved = broker.copy("moved", 2);
        broker.machine.duringPause = () -> broker.addPacked(moved, 2, HOUR);
        broker.forget();
        assertTrue(broker.probe.usage().packed() <= 2.5 * Simulation.BUDGET_BYTES);
    }

    @Test
    void a_round_keeps_no_dropped_log_in_the_heap() {
        broker.addPacked(broker.log("deleted"), 3 * BUDGET, 0);
        broker.forget();
        WeakReference<FakeLog> deleted = new WeakReference<>(closeLastLog());
        System.gc();
        assertNull(deleted.get());
    }

    private FakeLog closeLastLog() {
        FakeLog last = broker.logs.remove(broker.logs.size() - 1);
        broker.budget.events().closed(broker.tracked(last));
        return last;
    }
}
