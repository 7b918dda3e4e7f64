package io.tollgate.kafka.keep.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.sim.Simulation;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LimitsTest {
    @ParameterizedTest
    @CsvSource({"128, 0.25, 80", "128, 0.5, 80", "128, 0, 80", "128, 0.125, 64", "6144, 0.25, 6096", "40, 0.25, 10"})
    void the_stock_limit_leaves_kafka_its_working_memory_and_is_at_most_four_budgets(
            long heapMib, String share, long limitMib) {
        Settings settings = Simulation.settings(Map.of("producer.id.quota.heap.share", share));
        assertEquals(
                limitMib << 20,
                Policy.stockLimit(settings, heapMib << 20, Jvm.real().workingBytes()));
    }

    private static final long MB = 1 << 20;

    private static Limits limits(long heapMb, String hasCleaner) {
        Settings settings = Simulation.settings(Map.of("log.cleaner.enable", hasCleaner));
        return Simulation.policy(settings, heapMb * MB, Jvm.real().workingBytes())
                .limits();
    }

    @Test
    void the_default_thresholds_are_one_two_and_two_and_a_half_budgets() {
        Limits limits = limits(6_144, "true");
        assertEquals(1_536 * MB, limits.budget());
        assertEquals(3_072 * MB, limits.refusalThreshold());
        assertEquals(2.5, (double) limits.ceiling() / limits.budget(), 0.03);
    }

    @Test
    void the_log_cleaners_buffer_lowers_the_ceiling_of_a_small_heap() {
        assertTrue(Limits.of(256 * MB, 0.25, 128 * MB).ceiling() + 128 * MB < 256 * MB);
    }

    /** A follower that caught up had 45 MB in use beside its entries. */
    @Test
    void the_ceiling_leaves_a_small_heap_free_bytes_to_replicate() {
        for (long heapMb : new long[] {128, 192, 256, 512}) {
            Limits limits = limits(heapMb, "false");
            long maxState = limits.ceiling() + limits.budget() / 4;
            assertTrue(maxState + 45 * MB < 0.92 * heapMb * MB, heapMb + " MB: " + limits);
        }
    }

    @Test
    void a_startup_packs_before_the_budget_is_full_only_with_less_than_352_mib_of_heap() {
        assertEquals(352 * MB / 4, unpackedBytesAtStartup(352));
        assertTrue(unpackedBytesAtStartup(351) < 351 * MB / 4);
    }

    private static long unpackedBytesAtStartup(long heapMb) {
        Settings settings = Simulation.settings(Map.of("log.cleaner.enable", "true"));
        long workingBytes = Jvm.real().workingBytes();
        Policy policy = Simulation.policy(settings, heapMb * MB, workingBytes).duringStartup(heapMb * MB, workingBytes);
        UsageSnapshot empty =
                new UsageSnapshot(Amounts.NONE, Amounts.NONE, 0, StoreState.WITHIN_STOCK_LIMIT, 0, 1, false);
        return Plan.of(policy, empty).unpackedLimit().bytes();
    }

    @Test
    void the_thresholds_keep_their_order_for_any_heap() {
        Random random = new Random(36);
        for (int i = 0; i < 100_000; i++) {
            long heap = random.nextLong(32 * MB, 1L << 40);
            Limits usual = Limits.of(heap, random.nextDouble(0.001, 0.9), random.nextLong(heap));
            assertTrue(
                    usual.budget() <= usual.refusalThreshold() && usual.refusalThreshold() < usual.ceiling(),
                    usual.toString());
        }
    }
}
