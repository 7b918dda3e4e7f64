package io.tollgate.kafka.heap.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.heap.sim.Simulation;
import io.tollgate.kafka.jvm.Jvm;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/**
 * The agent has the thresholds in tests/vectors/heap.csv. A test of the tool reads that file, too.
 */
class LimitsVectorsTest {
    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/heap.csv", numLinesToSkip = 1)
    void the_thresholds_are_those_of_the_tool(
            long heapBytes,
            String share,
            String cleanerBytes,
            long budgetBytes,
            long refusalBytes,
            long lastResortBytes,
            long packingEntries,
            long snapshotEntries,
            long idBytes,
            long atForgetting,
            long atRefusal,
            long atLastResort) {
        Settings settings = Simulation.settings(Map.ofEntries(
                Map.entry("producer.id.quota.heap.share", share),
                Map.entry("log.cleaner.enable", "true"),
                Map.entry("log.cleaner.dedupe.buffer.size", cleanerBytes)));
        Policy policy = Simulation.policy(settings, heapBytes, Jvm.real().workingBytes());
        assertEquals(new Limits(budgetBytes, refusalBytes, lastResortBytes), policy.limits());
        int entryBytes = (heapBytes < 32L << 30 ? ObjectSizes.COMPRESSED : ObjectSizes.UNCOMPRESSED).entry();
        assertEquals(packingEntries, policy.limits().budget() / entryBytes);
        assertEquals(
                snapshotEntries,
                Policy.limitsForLoads(settings, heapBytes, Jvm.real().workingBytes())
                                .refusalThreshold()
                        / entryBytes);

        Plan plan = inFlood(policy, idBytes, atRefusal);
        assertEquals(atForgetting, plan.idleLimit().bytes());
        assertEquals(atLastResort, plan.lastResortLimit().bytes());
        assertTrue(plan.rateLimitedKinds().contains(Kind.PACKED));
        assertFalse(inFlood(policy, idBytes, atRefusal - 1).rateLimitedKinds().contains(Kind.PACKED));
    }

    private static Plan inFlood(Policy policy, long idBytes, long packedBytes) {
        Amounts state = Amounts.NONE.plus(Kind.TRANSACTIONAL_IDS, idBytes).plus(Kind.PACKED, packedBytes);
        return Plan.of(policy, new UsageSnapshot(state, state, 0, packedBytes, 1, false, false));
    }
}
