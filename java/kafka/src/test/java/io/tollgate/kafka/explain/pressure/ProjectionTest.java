package io.tollgate.kafka.explain.pressure;

import static io.tollgate.kafka.sim.Simulation.DAY;
import static io.tollgate.kafka.sim.Simulation.HOUR;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.explain.pressure.Projection.Forecast;
import io.tollgate.kafka.explain.pressure.Trend.Growth;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.plan.StoreState;
import io.tollgate.kafka.keep.plan.Stores;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.sim.Simulation;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the forecast predicts for a steady leak. Sizes are in budgets: refusals begin at two. */
class ProjectionTest {
    private static final long BUDGET_BYTES = 1L << 30;

    private final Map<Kind, Growth> growths = new EnumMap<>(Kind.class);
    private String mode = "enforce";
    private StoreState store = Stores.WRITABLE;
    /** The packed entries in the heap. */
    private double packed;

    private double index;
    private double transactionalIds;
    /** The factor by which a coordinator failover multiplies the transactional IDs. */
    private int failoverFactor = 1;

    ProjectionTest() {
        Kind.ALL.forEach(kind -> growths.put(kind, new Growth(0, 0)));
    }

    private static long bytes(double budgets) {
        return (long) (budgets * BUDGET_BYTES);
    }

    private void leakOneBudgetEvery(long periodMs, Kind kind) {
        growths.put(kind, new Growth((double) BUDGET_BYTES / periodMs, Double.MAX_VALUE));
    }

    private Optional<Forecast> refusals() {
        Policy policy =
                Simulation.policy(Simulation.settings(Map.of("producer.id.quota.mode", mode)), 4 * BUDGET_BYTES, 0);
        Amounts entries = Amounts.NONE.plus(Kind.PACKED, bytes(packed + index));
        Amounts current = entries.plus(Kind.TRANSACTIONAL_IDS, bytes(transactionalIds));
        Amounts afterFailover = entries.plus(Kind.TRANSACTIONAL_IDS, bytes(failoverFactor * transactionalIds));
        UsageSnapshot usage = new UsageSnapshot(current, afterFailover, bytes(index), store, 0, 1, false);
        return new Projection(Plan.of(policy, usage), growths, Map.of()).refusals();
    }

    private void assertRefusalsIn(double inMs, Kind kind) {
        Forecast forecast = refusals().orElseThrow(() -> new AssertionError("no refusals are predicted"));
        assertEquals(inMs, forecast.inMs(), inMs / 50);
        assertEquals(kind, forecast.kind());
    }

    @ParameterizedTest
    @ValueSource(strings = {"enforce", "pack", "observe"})
    void refusals_are_predicted_only_if_they_begin_within_two_weeks(String anyMode) {
        mode = anyMode;
        transactionalIds = 1.5;
        leakOneBudgetEvery(26 * DAY, Kind.TRANSACTIONAL_IDS);
        assertRefusalsIn(13 * DAY, Kind.TRANSACTIONAL_IDS);

        leakOneBudgetEvery(30 * DAY, Kind.TRANSACTIONAL_IDS);
        assertEquals(Optional.empty(), refusals());
    }

    @Test
    void a_leak_that_levels_off_below_the_threshold_brings_no_refusals() {
        transactionalIds = 1;
        growths.put(Kind.TRANSACTIONAL_IDS, new Growth((double) BUDGET_BYTES / HOUR, bytes(0.9)));
        assertEquals(Optional.empty(), refusals());
    }

    @Test
    void packed_entries_bring_refusals_forward_only_if_they_cannot_move() {
        packed = 0.75;
        leakOneBudgetEvery(8 * HOUR, Kind.TRANSACTIONAL_IDS);
        assertRefusalsIn(16 * HOUR, Kind.TRANSACTIONAL_IDS);

        store = StoreState.WITHIN_STOCK_LIMIT;
        assertRefusalsIn(10 * HOUR, Kind.TRANSACTIONAL_IDS);
    }

    @Test
    void the_index_of_the_store_shares_the_threshold_with_transaction_state() {
        packed = 0.5;
        index = 0.5;
        leakOneBudgetEvery(2 * DAY, Kind.PACKED);
        assertRefusalsIn(3 * DAY, Kind.PACKED);

        transactionalIds = 1;
        assertRefusalsIn(DAY, Kind.PACKED);
    }

    @Test
    void the_ids_of_a_failover_count() {
        transactionalIds = 0.5;
        leakOneBudgetEvery(16 * HOUR, Kind.TRANSACTIONAL_IDS);
        assertRefusalsIn(24 * HOUR, Kind.TRANSACTIONAL_IDS);

        failoverFactor = 2;
        assertRefusalsIn(16 * HOUR, Kind.TRANSACTIONAL_IDS);
    }
}
