package io.tollgate.kafka.keep.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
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
            long ceilingBytes,
            long packingEntries,
            long snapshotEntries) {
        Settings settings = Simulation.settings(Map.ofEntries(
                Map.entry("producer.id.quota.heap.share", share),
                Map.entry("log.cleaner.enable", "true"),
                Map.entry("log.cleaner.dedupe.buffer.size", cleanerBytes)));
        Policy policy = Simulation.policy(settings, heapBytes, Jvm.real().workingBytes());
        assertEquals(new Limits(budgetBytes, refusalBytes, ceilingBytes), policy.limits());
        int entryBytes = (heapBytes < 32L << 30 ? ObjectSizes.COMPRESSED : ObjectSizes.UNCOMPRESSED).entry();
        assertEquals(packingEntries, policy.limits().budget() / entryBytes);
        assertEquals(
                snapshotEntries,
                Policy.limitsForLoads(settings, heapBytes, Jvm.real().workingBytes())
                                .refusalThreshold()
                        / entryBytes);

        assertEquals(List.of(Kind.TRANSACTIONAL_IDS), refusedWithIds(policy, refusalBytes));
        assertEquals(List.of(), refusedWithIds(policy, refusalBytes - 1));
    }

    private static List<Kind> refusedWithIds(Policy policy, long idBytes) {
        Amounts state = Amounts.NONE.plus(Kind.TRANSACTIONAL_IDS, idBytes);
        return Plan.of(policy, new UsageSnapshot(state, state, 0, Stores.WRITABLE, 0, 1, false))
                .rateLimitedKinds();
    }
}
