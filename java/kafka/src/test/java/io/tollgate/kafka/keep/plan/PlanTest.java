package io.tollgate.kafka.keep.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The three rules of the policy, by example. Sizes are in budgets: refusals begin at two. */
class PlanTest {
    private static final long BUDGET_BYTES = 1L << 30;
    private static final double SLACK = 1.0 / 16;
    /** Enough to pass a threshold. */
    private static final double A_LITTLE = 1.0 / 1_024;

    private String share = "0.25";
    private StoreState store = Stores.WRITABLE;
    private double unpacked;
    /** The packed entries in the heap. */
    private double packed;

    private double index;
    private double ids;
    /** The transactional IDs that a failover would add. */
    private double failoverIds;

    private double sensors;
    /** The entries that Kafka has recently unpacked. */
    private double workingSet;

    private boolean isHeapNearlyFull;

    private Plan plan() {
        Policy policy = Simulation.policy(
                Simulation.settings(Map.of("producer.id.quota.heap.share", share)), 4 * BUDGET_BYTES, 0);
        Amounts current = Amounts.NONE
                .plus(Kind.UNPACKED, bytes(unpacked))
                .plus(Kind.PACKED, bytes(packed + index))
                .plus(Kind.TRANSACTIONAL_IDS, bytes(ids))
                .plus(Kind.SENSORS, bytes(sensors));
        Amounts afterFailover = current.plus(Kind.TRANSACTIONAL_IDS, bytes(failoverIds));
        long unpacks = bytes(workingSet) / Limits.ENTRY_BYTES;
        return Plan.of(
                policy, new UsageSnapshot(current, afterFailover, bytes(index), store, unpacks, 1, isHeapNearlyFull));
    }

    private static long bytes(double budgets) {
        return (long) (budgets * BUDGET_BYTES);
    }

    private static void assertLimit(double budgets, SizeLimit limit) {
        assertEquals(budgets, (double) limit.bytes() / BUDGET_BYTES, A_LITTLE / 2);
    }

    private void assertRefused(Kind... kinds) {
        assertEquals(List.of(kinds), plan().rateLimitedKinds());
    }

    // 1. Over the budget, entries are packed.

    @Test
    void entries_are_packed_over_the_budget() {
        unpacked = 1;
        assertFalse(plan().hasWork());
        unpacked += A_LITTLE;
        assertTrue(plan().hasWork());
    }

    @Test
    void unpacked_entries_get_what_other_producer_state_leaves_of_the_budget() {
        packed = 0.25;
        ids = 0.25;
        assertLimit(0.5, plan().unpackedLimit());
        ids = 1;
        assertLimit(SLACK, plan().unpackedLimit());
    }

    @Test
    void busy_producers_stay_unpacked_up_to_the_refusal_threshold() {
        workingSet = 0.5;
        assertLimit(1.5, plan().unpackedLimit());
        workingSet = 5;
        assertLimit(2, plan().unpackedLimit());
        sensors = 0.5;
        assertLimit(1.5, plan().unpackedLimit());
    }

    // 2. When packed entries fill their part of the budget, they move to disk.

    @Test
    void packed_entries_move_when_they_exceed_half_of_the_budget() {
        index = 0.25;
        packed = 0.5;
        assertFalse(plan().hasWork());
        packed += A_LITTLE;
        assertTrue(plan().hasWork());
    }

    @Test
    void packed_entries_make_room_for_pinned_state() {
        ids = 1;
        assertLimit(0.5, plan().packedLimit());
        index = 0.25;
        sensors = 0.25;
        assertLimit(0.25, plan().packedLimit());
        failoverIds = 1;
        assertLimit(SLACK, plan().packedLimit());
    }

    // 3. Clients are refused only if pinned state reaches the threshold, or the store is blocked.

    @Test
    void entries_that_can_move_get_nobody_refused() {
        unpacked = 10;
        packed = 10;
        ids = 2 - A_LITTLE;
        assertRefused();
    }

    @Test
    void transaction_state_sensors_and_the_index_share_one_threshold() {
        ids = 1;
        index = 0.5;
        sensors = 0.5 - A_LITTLE;
        assertRefused();
        sensors = 0.5;
        assertRefused(Kind.PACKED, Kind.TRANSACTIONAL_IDS, Kind.SENSORS);
    }

    @Test
    void a_kind_that_takes_less_than_the_slack_is_not_refused() {
        ids = 2;
        index = SLACK - A_LITTLE;
        sensors = SLACK - A_LITTLE;
        assertRefused(Kind.TRANSACTIONAL_IDS);
    }

    @Test
    void only_transaction_state_is_refused_to_make_room_for_a_failover() {
        ids = 0.75;
        failoverIds = 0.75;
        index = 0.25;
        sensors = 0.25;
        assertRefused(Kind.TRANSACTIONAL_IDS);
    }

    @Test
    void within_the_stock_limit_packed_entries_are_pinned() {
        store = StoreState.WITHIN_STOCK_LIMIT;
        packed = 1;
        ids = 1 - A_LITTLE;
        assertRefused();
        ids = 1;
        assertRefused(Kind.PACKED, Kind.TRANSACTIONAL_IDS);
    }

    @Test
    void a_blocked_store_gets_entries_refused_as_soon_as_they_exceed_their_part() {
        store = Stores.BLOCKED;
        ids = 0.5;
        packed = 0.5;
        assertRefused();
        packed += A_LITTLE;
        assertRefused(Kind.PACKED);
    }

    @Test
    void a_full_heap_lowers_the_threshold_to_the_budget() {
        isHeapNearlyFull = true;
        ids = 1 - A_LITTLE;
        assertRefused();
        ids = 1;
        assertRefused(Kind.TRANSACTIONAL_IDS);
    }

    // Above the ceiling, a log directory fails if its entries cannot move.

    @ParameterizedTest
    @ValueSource(strings = {"0.25", "0.01"})
    void a_small_share_does_not_lower_the_ceiling(String anyShare) {
        share = anyShare;
        packed = 2.5 + SLACK;
        assertFalse(plan().isAboveCeiling());
        packed += A_LITTLE;
        assertTrue(plan().isAboveCeiling());
    }

    @Test
    void transaction_state_alone_fails_no_directory() {
        ids = 3;
        packed = 2 * SLACK;
        assertFalse(plan().isAboveCeiling());
    }
}
