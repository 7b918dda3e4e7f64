package io.tollgate.kafka.keep.plan;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.heap.AdmissionPools;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** What docs/design.md says of the policy holds for drawn heaps, shares and usage snapshots. */
class RandomPlansTest {
    private static final int SEEDS = 3_000;

    /** Two plans for the same state. Only the first knows of a full heap and of a failover. */
    private record Drawn(Plan plan, Plan exact) {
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
            Amounts afterFailover = Amounts.from(kind -> current.of(kind) * (kind.isTransactionState() ? failover : 1));
            long unpacks = anyPartOf(2 * budget / Limits.ENTRY_BYTES, random);
            long index = anyPartOf(1 + current.of(Kind.PACKED), random);
            int replicas = 1 + random.nextInt(5);
            StoreState store = Stores.ALL.get(random.nextInt(Stores.ALL.size()));
            boolean isFull = random.nextBoolean();
            return new Drawn(
                    Plan.of(policy, new UsageSnapshot(current, afterFailover, index, store, unpacks, replicas, isFull)),
                    Plan.of(policy, new UsageSnapshot(current, current, index, store, unpacks, replicas, false)));
        }

        Limits limits() {
            return plan.policy().limits();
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
    void estimates_only_bring_packing_moves_and_refusals_forward() {
        forEachSeed(drawn -> {
            assertTrue(drawn.plan.unpackedLimit().bytes()
                    <= drawn.exact.unpackedLimit().bytes());
            assertTrue(drawn.plan.packedLimit().bytes()
                    <= drawn.exact.packedLimit().bytes());
            assertTrue(drawn.plan.rateLimitedKinds().containsAll(drawn.exact.rateLimitedKinds()));
            assertTrue(AdmissionPools.of(drawn.plan).poolBytes()
                    <= AdmissionPools.of(drawn.exact).poolBytes());
        });
    }

    @Test
    void no_limit_is_below_the_slack_and_each_has_a_hysteresis() {
        forEachSeed(drawn -> {
            Plan plan = drawn.plan;
            for (SizeLimit limit : List.of(plan.unpackedLimit(), plan.packedLimit(), plan.sensorLimit())) {
                assertTrue(limit.bytes() >= drawn.limits().budget() / 16, limit.toString());
                assertTrue(limit.target() < limit.bytes() && limit.bytes() < limit.assistAbove(), limit.toString());
            }
        });
    }

    @Test
    void no_estimate_fails_a_directory_below_the_ceiling() {
        forEachSeed(drawn -> {
            Amounts current = drawn.plan.usage().current();
            long bytes = current.of(Kind.ALL) - current.of(Kind.UNPACKED);
            assertTrue(!drawn.plan.isAboveCeiling() || bytes > drawn.limits().ceiling());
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
            assertTrue(5 * AdmissionPools.of(drawn.plan).poolBytes() * snapshot.maxReplicas()
                    <= limits.ceiling() - limits.refusalThreshold());
        });
    }
}
