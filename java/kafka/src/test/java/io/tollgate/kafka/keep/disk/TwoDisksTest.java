package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeDisk;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** One of a broker's two disks is full. Only the clients that write to it pay for that. */
class TwoDisksTest extends Simulation {
    private static final Sender LEAK = Sender.of("leak", 1);

    private final FakeDisk fullDisk = broker.addDisk();
    private final FakeLog stuck = broker.addPartition("stuck", 1, fullDisk).get(0);
    private final FakeLog healthy = log("healthy");

    TwoDisksTest() {
        fullDisk.freeBytes = () -> 0;
    }

    /** Gives the full disk more entries than may stay in the heap, but too few to endanger it. */
    private void block() {
        fill(stuck, 0, BUDGET);
        idle(MINUTE);
        assertEquals(1, broker.jmx("StoreBlocked"));
    }

    /** Returns how many new producers pass before the first refusal. */
    private int leakUntilRefused(BooleanSupplier newProducer) {
        int passed = 0;
        for (; newProducer.getAsBoolean(); passed++) {
            assertTrue(passed < 3 * BUDGET, "nobody is refused");
            broker.advance(100);
        }
        return passed;
    }

    private void floodTheHealthyDisk(BooleanSupplier newProducer) {
        run(WINDOW, second -> atRate(second, 3 * BUDGET, () -> assertTrue(newProducer.getAsBoolean())));
    }

    /** A client of the older protocol, which its coordinator admits. */
    private boolean transactThroughCoordinator(FakeLog log) {
        long id = newProducerId();
        boolean passes = broker.addPartitions(LEAK, id, List.of(log)) && broker.begin(LEAK, id, List.of(log));
        broker.commit(id, List.of(log));
        machine.partitionBytes = 0;
        return passes;
    }

    @Test
    void a_leak_on_the_healthy_disk_passes_moves_and_is_named() {
        block();
        floodTheHealthyDisk(() -> produce("leak", 1, List.of(healthy)));
        assertTrue(healthy.stored() > 2.8 * BUDGET, healthy.stored() + " stored");
        assertTrue(peakBytes < 1.3 * BUDGET_BYTES, "peak " + peakBytes);
        assertEquals(1, broker.jmx("StoreBlocked"));
        assertEquals(0, broker.missing());
        assertTrue(broker.text("HeapTopClient").contains("user leak"));
    }

    @Test
    void a_heavy_client_is_refused_only_where_it_adds_to_the_full_disk() {
        block();
        int passed = leakUntilRefused(() -> broker.produce(LEAK, newProducerId(), List.of(stuck)));
        assertTrue(passed < BUDGET / 10, passed + " have passed");
        assertFalse(broker.produce(LEAK, newProducerId(), List.of(healthy, stuck)));
        assertTrue(broker.produce(LEAK, newProducerId(), List.of(healthy)));
        assertTrue(broker.init(LEAK, newProducerId()));
        assertTrue(produce("neighbour", 2, List.of(stuck)));
    }

    @Test
    void the_healthy_disk_leaves_the_pools_to_the_full_one() {
        FakeLog alsoHealthy = log("healthy");
        block();
        // Many light users would drain their pool, with a producer's first entry or its later ones.
        floodTheHealthyDisk(() -> {
            long id = newProducerId();
            Sender sender = Sender.of("user-" + id % 500, 1);
            return broker.produce(sender, id, List.of(healthy)) && broker.produce(sender, id, List.of(alsoHealthy));
        });
        // A light user gets a seventh of its pool, which is a tenth of the budget.
        int passed = leakUntilRefused(() -> broker.produce(LEAK, newProducerId(), List.of(stuck)));
        assertTrue(passed >= BUDGET / 70, "only " + passed + " have passed");
    }

    @Test
    void a_coordinator_refuses_nobody_for_one_of_its_disks() {
        block();
        floodTheHealthyDisk(() -> transactThroughCoordinator(healthy));
    }

    @Test
    void a_coordinator_refuses_a_leak_early_if_only_the_metadata_log_has_a_healthy_disk() {
        broker.addPartition("__cluster_metadata", 1);
        budget.events().closed(healthy.in(budget));
        block();
        int passed = leakUntilRefused(() -> transactThroughCoordinator(stuck));
        assertTrue(passed < BUDGET / 4, passed + " have passed");
    }

    @Test
    void a_transactional_leak_into_the_full_disk_ends_at_the_heaps_threshold() {
        leakUntilRefused(() -> transactThroughCoordinator(stuck));
        assertStaysBounded(() -> transactThroughCoordinator(stuck));
        assertFalse(broker.init(LEAK, newProducerId()));
    }

    @Test
    void producers_that_begin_on_the_healthy_disk_end_at_the_heaps_threshold() {
        BooleanSupplier detour = () -> {
            long id = newProducerId();
            return broker.produce(LEAK, id, List.of(healthy)) && broker.produce(LEAK, id, List.of(stuck));
        };
        leakUntilRefused(detour);
        assertStaysBounded(detour);
    }

    private void assertStaysBounded(BooleanSupplier newProducer) {
        run(WINDOW, second -> atRate(second, 2 * BUDGET, newProducer::getAsBoolean));
        assertTrue(peakBytes < 2.5 * BUDGET_BYTES, "peak " + peakBytes);
        assertFalse(broker.isOffline());
    }

    @Test
    void a_follower_fails_only_the_directory_whose_entries_fill_the_heap() {
        assertThrows(UncheckedIOException.class, () -> fill(stuck, 0, 3 * BUDGET));
        assertNotNull(stuck.failure);

        // Kafka has yet to close the failed log, and the other disk has a short outage.
        broker.disk.setFailing(true);
        fill(healthy, 0, BUDGET / 10);
        idle(MINUTE);
        assertNull(healthy.failure);
        assertEquals(
                1, lines("Tollgate cannot move producers to " + stuck.disk()).size());
        assertEquals(
                1, lines("Tollgate cannot move producers to " + healthy.disk()).size());

        broker.disk.setFailing(false);
        idle(MINUTE);
        assertTrue(healthy.stored() > 0);
    }
}
