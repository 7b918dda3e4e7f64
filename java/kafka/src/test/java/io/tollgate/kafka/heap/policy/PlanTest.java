package io.tollgate.kafka.heap.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.policy.Kind.Remedy;
import io.tollgate.kafka.heap.policy.Plan.EvictionTier;
import io.tollgate.kafka.heap.policy.Plan.SizeLimit;
import io.tollgate.kafka.heap.sim.Simulation;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What docs/design.md says of the policy holds for drawn heaps, shares and usage snapshots. */
class PlanTest {
    private static final int SEEDS = 3_000;

    /** Two plans for the same state. Only the first knows of a full heap and of a failover. */
    private record Drawn(Plan plan, Plan exact, Random random) {
        static Drawn of(Random random) {
            String share = Double.toString(random.nextBoolean() ? 0.25 : random.nextDouble(0.01, 0.8));
            long heapBytes = (128L << 20) << random.nextInt(9);
            Policy policy = Simulation.policy(
                    Simulation.settings(Map.of("producer.id.quota.heap.share", share)),
                    heapBytes,
                    random.nextInt(200 << 20));
            long budget = policy.limits().budget();
            Amounts current = Amounts.from(kind -> anyPartOf(3 * budget, random));
            int failover = 1 + random.nextInt(4);
            Amounts afterFailover =
                    Amounts.from(kind -> current.of(kind) * (kind.remedy == Remedy.NONE ? failover : 1));
            long unpacks = anyPartOf(2 * budget / Limits.ENTRY_BYTES, random);
            long admitted = anyPartOf(budget, random);
            int replicas = 1 + random.nextInt(5);
            boolean isHeavy = random.nextBoolean();
            return new Drawn(
                    Plan.of(
                            policy,
                            new UsageSnapshot(
                                    current,
                                    afterFailover,
                                    unpacks,
                                    admitted,
                                    replicas,
                                    random.nextBoolean(),
                                    isHeavy)),
                    Plan.of(policy, new UsageSnapshot(current, current, unpacks, admitted, replicas, false, isHeavy)),
                    random);
        }

        Limits limits() {
            return plan.policy().limits();
        }

        long transactionBytes() {
            return plan.usage().current().of(Kind.TRANSACTIONS)
                    + plan.usage().current().of(Kind.TRANSACTIONAL_IDS);
        }
    }

    /** Small parts are as likely as large ones. */
    private static long anyPartOf(long bytes, Random random) {
        return random.nextLong(bytes) >> (random.nextBoolean() ? 0 : random.nextInt(12));
    }

    private static void forEachSeed(Consumer<Drawn> check) {
        for (long seed = 1; seed <= SEEDS; seed++) {
            try {
                check.accept(Drawn.of(Simulation.randomOf(seed)));
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    @Test
    void no_estimate_moves_an_eviction_tier() {
        forEachSeed(drawn -> assertEquals(drawn.exact.evictionTiers(), drawn.plan.evictionTiers()));
    }

    /** The next usage snapshot would carry that to the eviction tiers. */
    @Test
    void no_estimate_makes_a_transactional_producer_heavy() {
        forEachSeed(drawn -> {
            Amounts asked = Amounts.NONE.plus(
                    Kind.TRANSACTIONS, 1 + anyPartOf(drawn.exact.pools().poolBytes(), drawn.random));
            assertEquals(isHeavy(asked, drawn.exact), isHeavy(asked, drawn.plan));
        });
    }

    private static boolean isHeavy(Amounts asked, Plan plan) {
        Ledger ledger = new Ledger();
        ledger.waitMs(new Requester("job", null, 1, true), asked, plan, 0);
        return ledger.takeHasHeavyTransactionalProducer();
    }

    @Test
    void estimates_only_bring_packing_and_refusals_forward() {
        forEachSeed(drawn -> {
            assertTrue(drawn.plan.unpackedLimit().bytes()
                    <= drawn.exact.unpackedLimit().bytes());
            assertTrue(drawn.plan.rateLimitedKinds().containsAll(drawn.exact.rateLimitedKinds()));
            assertTrue(drawn.plan.pools().poolBytes() <= drawn.exact.pools().poolBytes());
        });
    }

    @Test
    void no_eviction_tier_begins_before_a_milder_one_or_below_an_eighth_of_the_budget() {
        forEachSeed(drawn -> {
            long min = drawn.limits().budget() / 8;
            for (EvictionTier tier : drawn.plan.evictionTiers()) {
                SizeLimit limit = tier.limit();
                assertTrue(limit.bytes() >= min, tier.toString());
                assertTrue(limit.target() < limit.bytes() && limit.bytes() < limit.assistAbove(), tier.toString());
                min = limit.bytes();
            }
        });
    }

    @Test
    void active_entries_are_evicted_only_if_all_state_exceeds_the_last_resort() {
        forEachSeed(drawn -> assertTrue(drawn.plan.lastResortLimit().bytes() + drawn.transactionBytes()
                >= drawn.limits().lastResort()));
    }

    @Test
    void idle_entries_are_evicted_below_one_budget_only_if_refusals_are_near() {
        forEachSeed(drawn -> {
            long budget = drawn.limits().budget();
            long first = drawn.plan.idleLimit().bytes();
            assertTrue(first == budget
                    || first + drawn.transactionBytes() >= drawn.limits().refusalThreshold() - budget / 16);
        });
    }

    @Test
    void a_small_kind_is_never_limited_and_the_pools_of_all_replicas_fit_into_the_headroom() {
        forEachSeed(drawn -> {
            UsageSnapshot snapshot = drawn.plan.usage();
            Limits limits = drawn.limits();
            drawn.plan
                    .rateLimitedKinds()
                    .forEach(kind -> assertTrue(snapshot.afterFailover().of(kind) >= limits.budget() / 16));
            assertTrue(5 * drawn.plan.pools().poolBytes() * snapshot.maxReplicas()
                    <= limits.lastResort() - limits.refusalThreshold());
        });
    }
}
