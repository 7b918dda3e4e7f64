package io.tollgate.kafka.admit.heap;

import static io.tollgate.kafka.sim.Simulation.DAY;
import static io.tollgate.kafka.sim.Simulation.HOUR;
import static io.tollgate.kafka.sim.Simulation.MINUTE;
import static io.tollgate.kafka.sim.Simulation.SECOND;
import static io.tollgate.kafka.sim.Simulation.WINDOW;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.heap.Accounts.UserBytes;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.Stores;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The rate at which a heavy client is admitted, and the bound on the ledger's accounts. */
class LedgerTest {
    private static final long BUDGET_BYTES = 1L << 30;
    private static final Policy POLICY = Simulation.policy(Simulation.settings(Map.of()), 4 * BUDGET_BYTES, 0);
    private static final Plan UNLIMITED = planFor(Amounts.NONE);
    private static final Plan BLOCKED = planFor(Amounts.NONE.plus(Kind.PACKED, BUDGET_BYTES));
    private static final Requester LEAK = new Requester("leak", 1, false);
    private static final Amounts ENTRY = Amounts.NONE.plus(Kind.PACKED, 16);

    private final Ledger ledger = new Ledger();

    /** The store is blocked, so entries are limited as soon as they exceed half of the budget. */
    private static Plan planFor(Amounts state) {
        return Plan.of(POLICY, new UsageSnapshot(state, state, 0, Stores.BLOCKED, 0, 1, false));
    }

    /** The leak adds a budget of entries and one of another kind. Returns the plan after that. */
    private Plan leakEntriesAnd(Kind other) {
        Amounts state = Amounts.NONE.plus(Kind.PACKED, BUDGET_BYTES).plus(other, BUDGET_BYTES);
        ledger.charge(LEAK, state, UNLIMITED, 0);
        Plan plan = planFor(state);
        assertEquals(List.of(Kind.PACKED, other), plan.rateLimitedKinds());
        return plan;
    }

    @Test
    void an_entry_does_not_wait_for_the_next_admission_of_a_transactional_id() {
        Plan plan = leakEntriesAnd(Kind.TRANSACTIONAL_IDS);
        Amounts ids = Amounts.NONE.plus(
                Kind.TRANSACTIONAL_IDS, AdmissionPools.of(plan).poolBytes() / 100);
        ledger.charge(LEAK, ids, plan, 0);
        assertTrue(ledger.waitMs(LEAK, ids, plan, 0) > HOUR);
        assertEquals(0, ledger.waitMs(LEAK, ENTRY, plan, 0));
    }

    @Test
    void a_heavy_client_gets_one_pool_for_all_limited_kinds_together() {
        Plan plan = leakEntriesAnd(Kind.TRANSACTIONS);
        long poolBytes = AdmissionPools.of(plan).poolBytes();
        long aliveBytes = 0;
        // Kafka ends the transactions after a quarter of an hour, and the entries after a day.
        for (Kind kind : plan.rateLimitedKinds()) {
            Amounts asked = Amounts.NONE.plus(kind, poolBytes / 100);
            aliveBytes += admitted(asked, SECOND, POLICY.lifetimeMs(kind), plan);
        }
        assertEquals(1, (double) aliveBytes / poolBytes, 0.05);
    }

    /** Returns the bytes that the leak gets if it asks at this interval, from time 0 on. */
    private long admitted(Amounts asked, long intervalMs, long endMs, Plan plan) {
        long bytes = 0;
        for (long nowMs = 0; nowMs < endMs; nowMs += intervalMs) {
            if (ledger.waitMs(LEAK, asked, plan, nowMs) == 0) {
                ledger.charge(LEAK, asked, plan, nowMs);
                bytes += asked.of(Kind.ALL);
            }
        }
        return bytes;
    }

    @Test
    void entries_that_cannot_move_stay_charged_until_they_expire() {
        ledger.charge(LEAK, ENTRY, BLOCKED, 0);
        ledger.sweep(BLOCKED, DAY - 1);
        assertEquals(List.of(new UserBytes("leak", 16)), ledger.bytesByUser(Kind.PACKED, BLOCKED, DAY - 1));
        assertEquals(List.of(), ledger.bytesByUser(Kind.PACKED, BLOCKED, 2 * DAY));
    }

    @Test
    void entries_that_can_move_stay_charged_only_for_a_window() {
        ledger.charge(LEAK, ENTRY, UNLIMITED, 0);
        assertEquals(List.of(new UserBytes("leak", 16)), ledger.bytesByUser(Kind.PACKED, UNLIMITED, WINDOW - 1));
        assertEquals(List.of(), ledger.bytesByUser(Kind.PACKED, UNLIMITED, 2 * WINDOW));
    }

    /** By what it adds in any one window, this leak would be light all day. */
    @Test
    void a_slow_leak_cannot_drain_the_pools_while_the_store_is_blocked() {
        long poolBytes = AdmissionPools.of(BLOCKED).poolBytes();
        long bytes = admitted(Amounts.NONE.plus(Kind.PACKED, poolBytes / 500), MINUTE, DAY, BLOCKED);
        assertTrue(bytes < 1.4 * poolBytes, "the leak has got " + (double) bytes / poolBytes + " pools");

        // Make the rate-limited pool wait, so that only a light client passes.
        ledger.charge(LEAK, Amounts.NONE.plus(Kind.PACKED, poolBytes), BLOCKED, DAY);
        Amounts tenth = Amounts.NONE.plus(Kind.PACKED, poolBytes / 10);
        assertTrue(ledger.waitMs(LEAK, tenth, BLOCKED, DAY) > 0);
        assertEquals(0, ledger.waitMs(new Requester("billing", 1, false), tenth, BLOCKED, DAY));
        assertEquals(0, ledger.waitMs(new Requester("leak", 2, false), tenth, BLOCKED, DAY));
    }

    /** Each user takes two accounts: its own, and that of its address. */
    @Test
    void a_sweep_frees_the_expired_accounts_and_no_others() {
        int quarter = Accounts.MAX / 4;
        chargeUsers("expired", quarter, 0);
        chargeUsers("recent", quarter, WINDOW);

        long nowMs = 3 * WINDOW / 2;
        ledger.sweep(UNLIMITED, nowMs);
        chargeUsers("new", quarter, nowMs);
        assertEquals(0, ledger.sharedAccountUses());
        chargeUsers("one-too-many", 1, nowMs);
        assertTrue(ledger.sharedAccountUses() > 0);
    }

    private void chargeUsers(String prefix, int count, long nowMs) {
        for (int user = 0; user < count; user++) {
            ledger.charge(new Requester(prefix + "-" + user, 1, false), ENTRY, UNLIMITED, nowMs);
        }
    }
}
