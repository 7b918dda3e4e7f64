package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * What a client is charged for, and for how long. A charge that is too high refuses a light client,
 * and one that is too low lets a flood pass.
 */
class ChargesTest extends Simulation {
    private static final Sender JOB = Sender.of("job", 1);
    private static final long OPEN_BYTES = ObjectSizes.HERE.openTransaction();

    private final List<FakeLog> partitions = topic("orders", 3);
    private final List<FakeLog> first = partitions.subList(0, 1);
    private final long producerId = newProducerId();

    /** Returns the bytes of this kind that count against the job's user now. */
    private long charged(Kind kind) {
        return probe.ledger().bytesByUser(kind, probe.planner().latest(), machine.nowMs).stream()
                .filter(user -> JOB.user().equals(user.user()))
                .mapToLong(UserBytes::bytes)
                .sum();
    }

    private void limitOpenTransactions() {
        machine.partitionBytes = 2 * BUDGET_BYTES;
        idle(MINUTE);
        assertEquals(List.of(Kind.TRANSACTIONS), probe.planner().latest().rateLimitedKinds());
    }

    @Test
    void an_entry_is_charged_only_by_the_leader_of_its_partition() {
        FakeLog followed = partitions.get(1);
        followed.replicas = 0;
        assertTrue(broker.produce(JOB, producerId, first));
        long entryBytes = charged(Kind.PACKED);
        assertTrue(entryBytes > 0);

        write(followed, producerId);
        assertEquals(entryBytes, charged(Kind.PACKED));
        write(partitions.get(2), producerId);
        assertEquals(2 * entryBytes, charged(Kind.PACKED));
    }

    @Test
    void a_transaction_is_charged_in_each_partition_even_before_transactions_are_limited() {
        assertTrue(broker.begin(JOB, producerId, partitions));
        assertEquals(3 * (Limits.VERIFICATION_BYTES + OPEN_BYTES), charged(Kind.TRANSACTIONS));

        broker.commit(producerId, partitions);
        assertTrue(broker.begin(JOB, producerId, partitions));
        assertEquals(
                3 * (Limits.VERIFICATION_BYTES + OPEN_BYTES),
                charged(Kind.TRANSACTIONS),
                "the next transaction takes no further memory");
    }

    @Test
    void a_known_producer_is_charged_for_a_verification_that_no_batch_follows() {
        assertTrue(broker.begin(JOB, producerId, first));
        long before = charged(Kind.TRANSACTIONS);
        broker.verify(partitions.get(1), producerId);
        assertEquals(Limits.VERIFICATION_BYTES, charged(Kind.TRANSACTIONS) - before);
    }

    @Test
    void a_broker_that_is_both_coordinator_and_leader_charges_a_partition_in_both_roles() {
        limitOpenTransactions();
        assertTrue(broker.addPartitions(JOB, producerId, first));
        assertTrue(broker.begin(JOB, producerId, first));
        assertEquals(ObjectSizes.HERE.partition() + OPEN_BYTES, charged(Kind.TRANSACTIONS));
    }

    @Test
    void a_partition_is_charged_again_once_its_charge_has_expired() {
        limitOpenTransactions();
        assertTrue(broker.begin(JOB, producerId, first));
        broker.commit(producerId, first);
        run(2 * Accounts.windowMs(probe.planner().latest(), Kind.TRANSACTIONS), MINUTE, minute -> {});
        assertEquals(0, charged(Kind.TRANSACTIONS));

        assertTrue(broker.begin(JOB, producerId, first));
        assertEquals(OPEN_BYTES, charged(Kind.TRANSACTIONS));
    }

    @Test
    void users_that_have_left_do_not_make_a_new_one_share_the_account_of_a_flood() {
        HeapGuard guard = probe.guardWithoutAdapter();
        for (int user = 0; user < Accounts.MAX; user++) {
            guard.admit(new Requester("gone-" + user, 1, false), newProducerId(), new NewEntries(1, 0), machine.nowMs);
        }
        assertTrue(probe.ledger().sharedAccountUses() > 0, "the ledger is not full");
        run(2 * WINDOW, MINUTE, minute -> {});

        machine.freeBytes = () -> 0;
        fill(log("followed"), 0, BUDGET);
        run(5 * SECOND, second -> atRate(second, 20 * BUDGET, () -> produce("leak", 1, first)));
        assertTrue(broker.refused() > 0);
        for (int producer = 0; producer < 10; producer++) {
            assertTrue(produce("neighbour", 2, first), "producer " + producer);
        }
    }
}
