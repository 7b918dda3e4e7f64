package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/**
 * The guard asks the heap's budget on each path by which a client adds producer state, and charges
 * the client for what passes.
 */
class GuardChargesTest extends Simulation {
    private static final Sender LEAK = Sender.of("leak", 1);
    private static final Sender NEIGHBOUR = Sender.of("neighbour", 1);

    private final List<FakeLog> first = topic("first", 1);
    private final List<FakeLog> second = topic("second", 1);

    /** Returns the users that were recently charged for this kind of state. */
    private List<String> charged(Kind kind) {
        return probe.ledger().bytesByUser(kind, probe.planner().latest(), machine.nowMs).stream()
                .map(UserBytes::user)
                .toList();
    }

    private void floodUntilRefused(BooleanSupplier passes) {
        for (int requests = 0; passes.getAsBoolean(); requests++) {
            assertTrue(requests < BUDGET, "none is refused");
            broker.advance(0);
        }
    }

    private void floodWithOpenTransactions() {
        floodUntilRefused(() -> broker.begin(LEAK, newProducerId(), first));
    }

    @Test
    void a_producer_that_was_here_before_is_charged_for_its_further_entries() {
        write(first.get(0), 7);
        assertTrue(broker.produce(LEAK, 7, first));
        assertEquals(List.of(), charged(Kind.PACKED));
        assertTrue(broker.produce(LEAK, 7, second));
        assertEquals(List.of("leak"), charged(Kind.PACKED));
    }

    @Test
    void a_new_transactional_id_is_charged_and_so_are_the_entries_of_its_producer() {
        assertTrue(broker.init(LEAK, 7));
        assertEquals(List.of("leak"), charged(Kind.TRANSACTIONAL_IDS));
        assertTrue(broker.begin(LEAK, 7, first));
        assertEquals(List.of("leak"), charged(Kind.PACKED));
    }

    @Test
    void a_new_producer_is_charged_at_its_coordinator_for_the_entry_that_its_marker_leaves() {
        assertTrue(broker.addPartitions(LEAK, 7, first));
        assertEquals(List.of("leak"), charged(Kind.PACKED));
    }

    @Test
    void a_flood_of_transactional_ids_is_refused_with_a_warning_of_the_loss() {
        floodUntilRefused(() -> broker.init(LEAK, newProducerId()));
        assertEquals(1, broker.refused());
        assertEquals(
                1,
                lines("Tollgate refuses transactional producers of user leak").size());
        assertTrue(broker.init(NEIGHBOUR, newProducerId()));
    }

    @Test
    void a_full_disk_makes_the_coordinator_refuse_new_producers_of_a_flood() {
        machine.freeBytes = () -> 0;
        fill(first.get(0), 0, BUDGET);
        // Without partitions, so that no refusal is for an open transaction.
        floodUntilRefused(() -> broker.addPartitions(LEAK, newProducerId(), List.of()));
        assertEquals(1, broker.refused());
    }

    @Test
    void too_many_open_transactions_keep_a_known_producer_of_the_flood_from_opening_another() {
        assertTrue(broker.begin(LEAK, 7, first));
        broker.commit(7, first);
        floodWithOpenTransactions();
        assertFalse(broker.begin(LEAK, 7, first), "in a partition that has its entry");
        assertFalse(broker.begin(LEAK, 7, second), "in another partition");
        assertEquals(3, broker.refused(), "both were answered, like the flood's last request");
    }

    @Test
    void too_many_open_transactions_stop_no_write_that_opens_none() {
        assertTrue(broker.begin(LEAK, 7, first));
        assertTrue(broker.produce(LEAK, 8, first));
        floodWithOpenTransactions();
        assertTrue(broker.begin(LEAK, 7, first), "its transaction is open already");
        assertTrue(broker.produce(LEAK, 8, second), "it has no transactions");
    }

    @Test
    void too_many_open_transactions_make_the_coordinator_refuse_only_the_flood() {
        assertTrue(broker.begin(LEAK, 7, first));
        floodWithOpenTransactions();
        assertFalse(broker.addPartitions(LEAK, 7, topic("wide", 100)));
        assertTrue(broker.addPartitions(NEIGHBOUR, newProducerId(), second));
    }
}
