package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.ProducerIdQuota.Sender;
import io.tollgate.kafka.broker.Batch;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RefusedBatchesTest {
    private static final long KEEP_MS = 1_000;
    private static final Sender ALICE = new Sender("alice", 1);
    private final RefusedBatches refused = new RefusedBatches(KEEP_MS);

    private static List<Batch> batch(long producerId, int partition, int sequence) {
        return List.of(new Batch("t", partition, producerId, sequence, 1));
    }

    private static List<Batch> batch(int sequence, int records) {
        return List.of(new Batch("t", 0, 7, sequence, records));
    }

    @Test
    void a_batch_waits_for_the_refused_one_before_it() {
        refused.refused(ALICE, batch(7, 0, 0), 0);
        assertTrue(refused.mayContain(7));
        assertTrue(refused.wouldOvertake("alice", batch(7, 0, 1), 1));
        assertFalse(refused.wouldOvertake("alice", batch(7, 1, 1), 1), "another partition");
        assertFalse(refused.wouldOvertake("alice", batch(8, 0, 1), 1), "another producer");
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 0), 1), "the batch itself");
        refused.passed("alice", batch(7, 0, 0));
        assertFalse(refused.mayContain(7));
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 1), 2));
        assertEquals(0, refused.size());
    }

    @Test
    void a_new_batch_waits_until_all_refused_ones_have_passed_in_order() {
        refused.refused(ALICE, batch(0, 10), 0);
        refused.refused(ALICE, batch(10, 5), 1);
        refused.refused(ALICE, batch(15, 5), 1);
        refused.passed("alice", batch(0, 10));
        assertFalse(refused.wouldOvertake("alice", batch(10, 5), 2), "its turn has come");
        assertTrue(refused.wouldOvertake("alice", batch(15, 5), 2));
        assertTrue(refused.wouldOvertake("alice", batch(20, 1), 2), "new, and before two that were refused");
        refused.refused(ALICE, batch(20, 1), 2);
        refused.passed("alice", batch(10, 5));
        refused.passed("alice", batch(15, 5));
        assertTrue(refused.mayContain(7));
        assertFalse(refused.wouldOvertake("alice", batch(20, 1), 3));
        refused.passed("alice", batch(20, 1));
        assertFalse(refused.mayContain(7));
        assertEquals(0, refused.size());
    }

    @Test
    void a_producer_that_gives_up_in_between_is_let_in_too() {
        refused.refused(ALICE, batch(0, 10), 0);
        refused.refused(ALICE, batch(10, 5), 1);
        refused.refused(ALICE, batch(15, 5), 1);
        refused.passed("alice", batch(0, 10));
        // A new epoch: its numbers have nothing to do with those before.
        refused.passed("alice", batch(0, 3));
        assertFalse(refused.mayContain(7));
        assertFalse(refused.wouldOvertake("alice", batch(3, 30), 2));
    }

    @Test
    void an_invalid_record_count_holds_nothing_up() {
        refused.refused(ALICE, batch(5, 0), 0);
        refused.refused(ALICE, batch(6, 1), 0);
        refused.passed("alice", batch(5, 0));
        assertFalse(refused.mayContain(7));
        refused.refused(ALICE, batch(Integer.MAX_VALUE - 1, 9), 0);
        refused.refused(ALICE, batch(Integer.MAX_VALUE, 9), 0);
        refused.passed("alice", batch(Integer.MAX_VALUE - 1, 9));
        assertFalse(refused.mayContain(7));
    }

    @Test
    void a_producer_that_gave_up_and_starts_again_at_0_is_let_in() {
        refused.refused(ALICE, batch(7, 0, 5), 0);
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 0), 1));
        refused.passed("alice", batch(7, 0, 0));
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 9), 1));
    }

    @Test
    void the_wait_ends_and_only_the_refused_batch_itself_prolongs_it() {
        refused.refused(ALICE, batch(7, 0, 0), 0);
        refused.refused(ALICE, batch(7, 0, 3), 900);
        assertTrue(refused.wouldOvertake("alice", batch(7, 0, 3), 999));
        refused.refused(ALICE, batch(7, 0, 0), 999);
        assertTrue(refused.wouldOvertake("alice", batch(7, 0, 3), 1_998));
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 3), 1_999));
        assertEquals(0, refused.size());
    }

    @Test
    void sweeping_forgets_batches_after_the_longest_wait() {
        refused.refused(ALICE, batch(7, 0, 0), 0);
        refused.refused(ALICE, batch(8, 0, 0), 500);
        refused.sweep(1_000);
        assertEquals(1, refused.size());
        assertFalse(refused.mayContain(7));
        assertTrue(refused.mayContain(8));
    }

    @Test
    void memory_is_bounded_and_the_oldest_of_an_address_go_first() {
        int all = RefusedBatches.MAX_OF_SENDER + 100;
        for (int producerId = 0; producerId < all; producerId++) {
            refused.refused(ALICE, batch(producerId, 0, 0), 0);
        }
        assertEquals(RefusedBatches.MAX_OF_SENDER, refused.size());
        assertFalse(refused.wouldOvertake("alice", batch(99, 0, 1), 1));
        assertTrue(refused.wouldOvertake("alice", batch(100, 0, 1), 1));
        assertTrue(refused.wouldOvertake("alice", batch(all - 1, 0, 1), 1));
    }

    @Test
    void one_request_to_more_partitions_than_there_is_room_for_is_let_go() {
        List<Batch> wide = java.util.stream.IntStream.rangeClosed(0, RefusedBatches.MAX_BATCHES)
                .mapToObj(partition -> new Batch("t", partition, 7, 0, 1))
                .toList();
        refused.refused(ALICE, wide, 0);
        assertEquals(0, refused.size());
        assertFalse(refused.mayContain(7));
    }

    @Test
    void a_flood_from_one_address_costs_no_other_client_of_the_user_its_order() {
        refused.refused(ALICE, batch(1, 0, 0), 0);
        for (int producerId = 2; producerId < 3 * RefusedBatches.MAX_BATCHES; producerId++) {
            refused.refused(new Sender("alice", 2), batch(producerId, 0, 0), 1);
        }
        assertEquals(1 + RefusedBatches.MAX_OF_SENDER, refused.size());
        assertTrue(refused.wouldOvertake("alice", batch(1, 0, 1), 2));
    }

    /** Overfills the table with producer IDs from 2 on, ten from each address. */
    private void floodFromManyAddresses(String user) {
        for (int producerId = 2; producerId < 2 * RefusedBatches.MAX_BATCHES; producerId++) {
            refused.refused(new Sender(user, producerId / 10), batch(producerId, 0, 0), 1);
        }
    }

    /** The users swap their names, so that the order of a hash map cannot pick the right one. */
    @ParameterizedTest
    @CsvSource({"alice, bob", "bob, alice"})
    void a_flood_from_many_addresses_costs_no_other_user_its_order(String user, String flooder) {
        for (int partition = 0; partition < 20; partition++) {
            refused.refused(new Sender(user, 1), batch(1, partition, 0), 0);
        }
        floodFromManyAddresses(flooder);
        assertEquals(RefusedBatches.MAX_BATCHES, refused.size());
        assertTrue(refused.wouldOvertake(user, batch(1, 0, 1), 2));
    }

    @Test
    void a_batch_keeps_its_place_however_often_it_is_refused() {
        for (int retry = 0; retry <= RefusedBatches.MAX_OF_SENDER; retry++) {
            refused.refused(ALICE, batch(7, 0, 0), 0);
            assertTrue(refused.wouldOvertake("alice", batch(7, 0, 1), 0), "retry " + retry);
        }
    }

    @Test
    void batches_that_have_passed_count_against_no_limit() {
        refused.refused(ALICE, batch(1, 0, 0), 0);
        // A second producer waits in one partition all the time, and again and again in another.
        refused.refused(ALICE, batch(7, 0, 0), 0);
        for (int sequence = 0; sequence < RefusedBatches.MAX_BATCHES; sequence++) {
            refused.refused(ALICE, batch(7, 1, sequence), 0);
            refused.passed("alice", batch(7, 1, sequence));
        }
        assertEquals(2, refused.size());
        assertTrue(refused.wouldOvertake("alice", batch(1, 0, 1), 1), "its address has room");

        floodFromManyAddresses("rogue");
        assertTrue(refused.wouldOvertake("alice", batch(1, 0, 1), 2), "its user is not the largest");
    }

    @Test
    void a_producer_whose_address_changes_keeps_its_order() {
        refused.refused(ALICE, batch(7, 0, 0), 0);
        refused.refused(new Sender("alice", 2), batch(7, 0, 1), 1);
        assertTrue(refused.wouldOvertake("alice", batch(7, 0, 1), 2));
        refused.passed("alice", batch(7, 0, 0));
        refused.passed("alice", batch(7, 0, 1));
        assertFalse(refused.mayContain(7));
        assertEquals(0, refused.size());
    }

    @Test
    void one_user_is_not_kept_waiting_for_anothers_batches() {
        refused.refused(new Sender("rogue", 1), batch(7, 0, 0), 0);
        assertTrue(refused.mayContain(7));
        assertFalse(refused.wouldOvertake("alice", batch(7, 0, 1), 1));
        refused.passed("alice", batch(7, 0, 0));
        assertTrue(refused.wouldOvertake("rogue", batch(7, 0, 1), 1));
    }
}
