package io.tollgate.kafka.admit.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.Stores;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who is refused for pinned state or for a full disk, and who never is. */
class RefusingTest extends Simulation {
    private final List<FakeLog> flooded = topic("flooded", 4);
    private final List<FakeLog> one = flooded.subList(0, 1);
    private final Random random = new Random(36);

    private void neighbourStartsAProducer(long second, String user) {
        if (second % 300 == 0) {
            assertTrue(produce(user, 99_999, one), user + " at second " + second);
        }
    }

    private void fillDisk() {
        machine.freeBytes = () -> 0;
    }

    private void assertRefusalsSuffice() {
        assertTrue(broker.refused() > 0, "nobody was refused");
        assertFalse(broker.isOffline());
        assertEquals(0, broker.missing());
        assertTrue(peakBytes < 2.5 * BUDGET_BYTES, "peak " + peakBytes + " bytes");
    }

    @Test
    void hours_of_a_fast_flood_are_refused_and_its_neighbours_pass() {
        fillDisk();
        run(3 * HOUR, second -> {
            atRate(second, 3 * BUDGET, () -> produce("shared", 1, flooded));
            neighbourStartsAProducer(second, "shared");
            neighbourStartsAProducer(second, "other");
        });
        assertRefusalsSuffice();
        assertEquals(1, lines("Tollgate shortens throttling").size());
        assertEquals(1, lines("Tollgate refuses new producers").size());
        assertTrue(lines("Tollgate refuses new producers").get(0).contains("user shared (100 %"));

        machine.freeBytes = () -> Long.MAX_VALUE;
        idle(MINUTE);
        assertTrue(produce("shared", 1, flooded), "one producer of the corrected client");
        idle(2 * WINDOW + 2 * MINUTE);
        assertEquals(1, lines("Tollgate no longer refuses new producers").size());
        assertEquals(0, probe.steps().highest());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 150, 1_000})
    void neighbours_pass_beside_many_users_that_flood(int users) {
        run(30 * MINUTE, second -> {
            // By then even each of a thousand users has added more than the neighbour will.
            if (second == 300) {
                fillDisk();
            }
            atRate(second, 6 * BUDGET, () -> produce("user-" + random.nextInt(users), 1, one));
            neighbourStartsAProducer(second, "neighbour");
        });
        assertRefusalsSuffice();
    }

    @ParameterizedTest
    @ValueSource(ints = {3_000, Integer.MAX_VALUE})
    void a_user_that_floods_from_many_addresses_leaves_headroom_for_other_users(int addresses) {
        fillDisk();
        run(30 * MINUTE, second -> {
            atRate(second, 4 * BUDGET, () -> produce("pods", random.nextInt(addresses), one));
            // A pool has a tenth of the budget, and refills only when Kafka expires the entries.
            atRate(second, BUDGET / 200.0, () -> assertTrue(produce("busy neighbour", 1, one)));
        });
        assertRefusalsSuffice();
        assertEquals(addresses > Accounts.MAX, probe.ledger().sharedAccountUses() > 0);
    }

    @Test
    void users_that_flood_one_after_the_other_do_not_reach_the_ceiling() {
        fillDisk();
        run(HOUR, second -> atRate(second, 20 * BUDGET, () -> produce("user-" + second / 10, 1, one)));
        assertRefusalsSuffice();
    }

    @Test
    void a_flood_beside_many_active_producers_does_not_reach_the_ceiling() {
        fillDisk();
        run(50 * MINUTE, second -> {
            for (long id = second % 600; id < 19 * BUDGET / 10; id += 600) {
                write(flooded.get((int) id % 4), id);
            }
            if (second > 1_200) {
                atRate(second, 0.9 * BUDGET, () -> produce("leak", 1, one));
                neighbourStartsAProducer(second, "neighbour");
            }
        });
        assertRefusalsSuffice();
    }

    @Test
    void a_user_answers_for_what_its_producers_add_once_they_are_known() {
        fillDisk();
        List<FakeLog> wide = topic("wide", 50);
        Queue<Long> spreading = new ArrayDeque<>();
        run(HOUR, second -> {
            for (Long id = spreading.poll(); id != null; id = spreading.poll()) {
                for (FakeLog log : wide) {
                    write(log, id);
                }
            }
            if (produce("wide", 1, wide.subList(0, 1))) {
                spreading.add(newProducerId() - 1);
            }
        });
        assertRefusalsSuffice();
    }

    @Test
    void a_light_client_is_neither_refused_nor_blamed_for_state_from_other_leaders() {
        fillDisk();
        FakeLog followed = log("followed");
        followed.replicas = 0;
        run(HOUR, second -> {
            atRate(second, 0.5 * BUDGET, () -> write(followed, newProducerId()));
            atRate(second, 0.003 * BUDGET, () -> assertTrue(produce("busy", 1, one)));
        });
        String line = lines("Tollgate packs producers").get(0);
        assertTrue(line.contains("topic followed") && line.contains("other leaders"), line);
        assertFalse(line.contains("user busy"), line);
    }

    @Test
    void a_flood_after_startup_is_refused_before_the_ceiling() {
        fillDisk();
        fill(flooded.get(3), 0, 22 * BUDGET / 10);
        run(HOUR, second -> {
            atRate(second, 0.8 * BUDGET, () -> produce("leak", 1, one));
            neighbourStartsAProducer(second, "neighbour");
        });
        assertRefusalsSuffice();
    }

    @Test
    void a_nearly_full_heap_brings_refusals_earlier_but_not_below_the_budget() {
        machine.liveBytes = FakeMachine.HEAP_BYTES * 86 / 100;
        run(HOUR, second -> {
            assertTrue(newTransactionalId("leak") || broker.stateBytes() >= BUDGET_BYTES);
            neighbourStartsAProducer(second, "neighbour");
        });
        assertEquals(1, lines("Tollgate refuses new producers").size());
        assertTrue(peak < 1.1 * BUDGET, "peak " + peak);
    }

    @Test
    void an_old_reading_of_a_full_heap_refuses_nobody() {
        long full = FakeMachine.HEAP_BYTES * 95 / 100;
        machine.staleReading = new Jvm.Reading(full, full, FakeMachine.HEAP_BYTES);
        run(25 * MINUTE, second -> assertTrue(newTransactionalId("busy")));
        assertTrue(peak > 1.5 * BUDGET, "peak " + peak);
    }

    @Test
    void a_flood_of_producers_that_commit_their_transactions_is_not_refused() {
        run(HOUR, second -> atRate(second, 2 * BUDGET, () -> assertTrue(transact("flink", one))));
        assertEquals(8 * BUDGET, stateInEntries(), 1);
    }

    @Test
    void open_transactions_that_pile_up_are_refused_and_cost_no_entry() {
        change(settings(Map.of("transaction.max.timeout.ms", Long.toString(4 * HOUR))));
        FakeLog quiet = log("quiet");
        fill(quiet, 0, BUDGET / 2);
        run(3 * HOUR, second -> {
            atRate(second, UNPACKED / 4.0, () -> broker.begin(Sender.of("leak", 1), newProducerId(), flooded));
            neighbourStartsAProducer(second, "neighbour");
        });
        assertTrue(transact("neighbour", one));
        assertEquals(0, broker.missing());
        assertTrue(peakBytes < 2.5 * BUDGET_BYTES, "peak " + peakBytes);
        assertTrue(lines("Tollgate refuses new producers").get(0).contains("user leak"));
    }

    @Test
    void a_slow_flood_of_transactional_ids_is_refused_too_because_none_can_leave_the_heap() {
        run(6 * DAY, MINUTE, minute -> {
            assertTrue(newTransactionalId("leak") || broker.stateBytes() >= 2 * BUDGET_BYTES);
            if (minute % (24 * 60) == 0) {
                assertTrue(newTransactionalId("neighbour"));
            }
            neighbourStartsAProducer(60 * minute, "neighbour");
        });
        assertEquals(0, broker.missing());
        assertTrue(peak >= 2 * BUDGET && peak < 2.5 * BUDGET, "peak " + peak);
        String line = lines("Tollgate refuses new producers").get(0);
        assertTrue(line.contains("transactional IDs") && line.contains("user leak"), line);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.3, 0.9})
    void transactional_ids_get_the_bytes_that_packed_entries_leave_and_cost_none(double packedBudgets) {
        fill(log("quiet"), 0, (long) (packedBudgets * BUDGET));
        idle(HOUR);
        run(3 * DAY, MINUTE, minute -> {
            assertTrue(newTransactionalId("leak") || broker.stateBytes() >= 2 * BUDGET_BYTES);
            neighbourStartsAProducer(60 * minute, "neighbour");
        });
        assertTrue(broker.refused() > 0);
        assertEquals(0, broker.missing());
        assertTrue(peakBytes < 2.5 * BUDGET_BYTES, "peak " + peakBytes);
    }

    @Test
    void a_flood_of_entries_on_top_of_many_transactional_ids_is_not_refused() {
        machine.transactionalIds = 3 * BUDGET / 2;
        run(HOUR, second -> atRate(second, 2 * BUDGET, () -> assertTrue(produce("leak", 1, one))));
        assertEquals(0, broker.missing());
        assertTrue(peakBytes < 2.1 * BUDGET_BYTES, "peak " + peakBytes);
    }

    @Test
    void what_one_kind_has_taken_from_a_pool_stays_taken_while_only_another_is_limited() {
        Policy policy = probe.planner().policy();
        Amounts entries = Amounts.NONE.plus(Kind.PACKED, 2 * BUDGET_BYTES);
        Amounts both = entries.plus(Kind.TRANSACTIONS, BUDGET_BYTES / 4);
        Ledger ledger = new Ledger();
        for (Kind kind : List.of(Kind.TRANSACTIONS, Kind.PACKED)) {
            Amounts state = kind == Kind.PACKED ? entries : both;
            Plan plan = Plan.of(policy, new UsageSnapshot(state, state, 0, Stores.BLOCKED, 0, 1, false));
            for (int user = 0; user < 1_000; user++) {
                Requester who = new Requester(kind + "-" + user, 1, false);
                ledger.charge(who, Amounts.NONE.plus(kind, 400), plan, 0);
            }
        }
        Plan plan = Plan.of(policy, new UsageSnapshot(both, both, 0, Stores.BLOCKED, 0, 1, false));
        Requester neighbour = new Requester("neighbour", 1, false);
        assertEquals(0, ledger.waitMs(neighbour, Amounts.NONE.plus(Kind.PACKED, 39), plan, 0));
    }

    @Test
    void headroom_that_shrinks_in_a_flood_still_admits_a_neighbour() {
        Policy policy = probe.planner().policy();
        Amounts state = Amounts.NONE.plus(Kind.PACKED, 2 * BUDGET_BYTES);
        Amounts entry = Amounts.NONE.plus(Kind.PACKED, 39);
        Plan oneReplica = Plan.of(policy, new UsageSnapshot(state, state, 0, Stores.BLOCKED, 0, 1, false));
        Ledger ledger = new Ledger();
        for (int n = 0; n < 10_000; n++) {
            ledger.charge(new Requester("user-" + n / 1_000, 1, false), entry, oneReplica, 0);
        }
        Plan threeReplicas = Plan.of(policy, new UsageSnapshot(state, state, 0, Stores.BLOCKED, 0, 3, false));
        assertEquals(0, ledger.waitMs(new Requester("neighbour", 1, false), entry, threeReplicas, 0));
    }

    @Test
    void a_name_counts_with_the_bytes_that_java_takes_for_it() {
        HeapGuard guard = probe.guardWithoutAdapter();
        guard.admitTransactionalId(new Requester("leak", 1, true), "n".repeat(9_999) + "\u20ac", machine.nowMs);
        assertTrue(probe.usage().all() > 20_000);
    }

    @Test
    void a_flood_of_entries_refuses_no_transactional_id_of_another_user() {
        fillDisk();
        machine.transactionalIds = BUDGET / 2;
        run(HOUR, second -> {
            atRate(second, 3 * BUDGET, () -> produce("leak", 1, one));
            atRate(second, BUDGET / 220.0, () -> assertTrue(newTransactionalId("flink")));
        });
        assertEquals(1, lines("Tollgate refuses new producers").size());
        assertRefusalsSuffice();
    }
}
