package io.tollgate.kafka.heap.steps;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

/** Entries that have expired by Kafka's rule are removed before any eviction or refusal. */
class ExpiryTest extends Simulation {
    private static final int LIVING = BUDGET / 2;

    private final FakeLog living = log("living");

    ExpiryTest() {
        fill(living, 0, LIVING);
        idle(2 * MIN_IDLE);
    }

    private static FakeLog expiring(FakeLog log) {
        log.expirationMs = DAY;
        log.afterRemoval = null;
        return log;
    }

    /** As Kafka replays a log that is not open yet. */
    private void replay(FakeLog log, int entries, long ageMs) {
        for (int id = 0; id < entries; id++) {
            log.append(id, machine.wallMs() - ageMs);
            budget.events().added(log.in(budget), id);
        }
    }

    private void assertNoEviction() {
        assertEquals(LIVING, living.entries());
        assertEquals(0, probe.forgetter().entries());
        assertEquals(0, probe.steps().highest());
    }

    @Test
    void a_new_replica_fetches_an_old_flood() {
        FakeLog replica = expiring(log("history"));
        broker.recordsAheadMs = -2 * DAY;
        run(10 * SECOND, second -> fill(replica, second * BUDGET, BUDGET));
        assertNoEviction();
    }

    @Test
    void a_new_replica_fetches_faster_than_the_background_thread_ticks() {
        broker.recordsAheadMs = -2 * DAY;
        fill(expiring(log("history")), 0, 10 * BUDGET);
        assertNoEviction();
        assertTrue(probe.usage().all() < 3 * BUDGET_BYTES, probe.usage().all() + " bytes");
    }

    @Test
    void a_startup_replays_an_old_flood() {
        replay(expiring(new FakeLog("history")), 10 * BUDGET, 2 * DAY);
        assertNoEviction();
    }

    @Test
    void another_thread_is_still_loading_the_old_flood() {
        ExecutorService other = Executors.newSingleThreadExecutor();
        try {
            CompletableFuture.runAsync(() -> replay(expiring(new FakeLog("history")), BUDGET, 2 * DAY), other)
                    .join();
            FakeLog recent = expiring(new FakeLog("recent"));
            replay(recent, 18 * BUDGET / 10, HOUR);
            assertEquals(18 * BUDGET / 10, recent.entries());
            assertNoEviction();
        } finally {
            other.shutdown();
        }
    }

    @Test
    void a_flood_with_old_times_is_not_refused() {
        List<FakeLog> flooded = List.of(expiring(log("mirrored")));
        broker.recordsAheadMs = -2 * DAY;
        run(MIN_IDLE, second -> atRate(second, 6 * BUDGET, () -> assertTrue(produce("mirror", 1, flooded))));
        assertNoEviction();
    }

    @Test
    void kafka_decides_when_expired_entries_are_removed_below_the_budget() {
        FakeLog mirrored = expiring(log("mirrored"));
        broker.recordsAheadMs = -2 * DAY;
        fill(mirrored, 0, BUDGET / 4);
        idle(MINUTE);
        assertEquals(BUDGET / 4, mirrored.entries());
    }
}
