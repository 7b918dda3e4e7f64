package io.tollgate.kafka.keep.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.Plan;
import io.tollgate.kafka.keep.plan.Policy;
import io.tollgate.kafka.keep.state.StockLimit.StockHeap;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.ids.IdTotals;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** The agent has the limits in tests/vectors/store.csv and id-room.csv, as the tool does. */
class StoreVectorsTest {
    private static final long WORKING_BYTES = Jvm.real().workingBytes();

    private final Usage usage = new Usage();
    private final StockLimit stockLimit = new StockLimit(usage);

    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/store.csv", numLinesToSkip = 1)
    void entries_move_to_disk_where_the_tool_says(
            long heapBytes,
            String share,
            String cleanerBytes,
            long idBytes,
            long wholeEntries,
            long storeEntries,
            long packedPartEntries) {
        Settings settings = Simulation.settings(Map.of(
                "producer.id.quota.heap.share", share,
                "log.cleaner.enable", "true",
                "log.cleaner.dedupe.buffer.size", cleanerBytes));
        Policy policy = Simulation.policy(settings, heapBytes, WORKING_BYTES);
        long limitBytes = Policy.stockLimit(settings, heapBytes, WORKING_BYTES);
        ObjectSizes sizes = heapBytes < 32L << 30 ? ObjectSizes.COMPRESSED : ObjectSizes.UNCOMPRESSED;
        assertEquals(wholeEntries, (limitBytes - idBytes) / sizes.smallEntry());

        // StockLimit counts entries with their size in this JVM.
        long wholeHere = (limitBytes - idBytes) / ObjectSizes.HERE.smallEntry();
        stockLimit.configure(limitBytes, new StockHeap(heapBytes, WORKING_BYTES, policy.loadLimits()));
        usage.setIds(new IdTotals(0, idBytes, 0, 0, 0), 1);
        assertFalse(stockLimit.isExceededWith(wholeHere));
        assertTrue(stockLimit.isExceededWith(wholeHere + 1));

        long inHeap = Plan.of(policy, usage.snapshot()).packedLimit().bytes() / usage.bytesPerEntry();
        assertEquals(packedPartEntries, inHeap);
        assertEquals(storeEntries, Math.max(inHeap, wholeEntries));
    }

    @ParameterizedTest
    @CsvFileSource(files = "../../tests/vectors/id-room.csv", numLinesToSkip = 1)
    void a_removal_needs_the_heap_that_the_tool_says(long cleanerBytes, long idBytes, long heapBytes) {
        stockLimit.configure(0, new StockHeap(0, cleanerBytes + WORKING_BYTES, new Limits(0, 0, 0)));
        usage.setIds(new IdTotals(0, 0, 1, idBytes - ObjectSizes.HERE.transactionalId(), 0), 1);
        assertEquals(heapBytes, stockLimit.removalHeapBytes());
    }
}
