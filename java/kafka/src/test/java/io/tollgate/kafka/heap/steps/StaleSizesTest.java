package io.tollgate.kafka.heap.steps;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Bytes that are freed, or that no eviction can reach, must not lead to a more harmful tier. */
class StaleSizesTest extends Simulation {
    private static final int QUIET = BUDGET / 20;
    private static final int BUSY = 12 * BUDGET / 10;

    private final FakeLog quiet = log("quiet");
    private final FakeLog busy = log("busy");
    private final FakeLog flooded = newReplica("clicks");

    /** Ends just above the last resort, where no fetcher assists yet. */
    StaleSizesTest() {
        fill(quiet, 0, QUIET);
        idle(HOUR);
        fill(busy, 0, BUSY);
        idle(2 * SECOND);
        while (probe.usage().packed() <= 2.51 * BUDGET_BYTES) {
            copyOldProducer(flooded);
        }
    }

    private void anotherFetcherAssists() {
        FakeLog other = newReplica("events");
        for (int i = 0; i < BUDGET / 10; i++) {
            copyOldProducer(other);
        }
    }

    private void assertNoHarm() {
        assertEquals(List.of(QUIET, BUSY), List.of(quiet.entries(), busy.entries()));
    }

    @Test
    void a_flooded_log_that_stays_costs_other_topics_nothing() {
        anotherFetcherAssists();
        probe.tick();
        assertNoHarm();
    }

    @Test
    void a_truncated_log_costs_other_topics_nothing() {
        synchronized (flooded) {
            flooded.clear();
            anotherFetcherAssists();
            budget.events().truncated(flooded.in(budget), 0);
        }
        assertNoHarm();
    }

    @Test
    void a_log_that_kafka_is_expiring_costs_other_topics_nothing() {
        flooded.expirationMs = HOUR;
        synchronized (flooded) {
            budget.events().willExpire(flooded.in(budget), machine.wallMs());
            anotherFetcherAssists();
            flooded.expireUnpacked(machine.wallMs());
            budget.events().hasExpired(flooded.in(budget));
        }
        assertNoHarm();
    }

    @Test
    void a_log_that_is_closing_costs_other_topics_nothing() throws InterruptedException {
        Thread closer = new Thread(() -> budget.events().closed(flooded.in(budget)));
        // As PackedFileCleaner does while it lists, renames or deletes files.
        synchronized (flooded.in(budget).folder()) {
            closer.start();
            while (closer.isAlive() && closer.getState() != Thread.State.BLOCKED) {
                Thread.sleep(1);
            }
            probe.tick();
        }
        closer.join();
        assertNoHarm();
    }
}
