package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import java.nio.file.Path;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A heap that is full of something else than producer state, with each garbage collector. The
 * packed entries take between one and two budgets: only there could a reading of the heap do harm.
 */
@Release
class CollectorsIT {
    private static final int NEARLY_FULL_PERCENT = 88;
    private static final long FIRST_ID = 100_000;
    private static final int MAX_READINGS = 20;

    @ParameterizedTest
    @ValueSource(strings = {"G1", "Z", "Shenandoah", "Parallel", "Serial"})
    void a_full_heap_refuses_only_a_flood_and_only_if_it_stays_full(String collector, @TempDir Path directory)
            throws Exception {
        try (BrokerProcess broker = Guarded.broker("collector-" + collector)
                        .jvmArgument("-XX:-UseG1GC")
                        .jvmArgument("-XX:+Use" + collector + "GC")
                        .jvmArgument(Ballast.option(directory))
                        // A budget for about 10,000 packed entries.
                        .property(Heap.SHARE, "0.0001")
                        .property(Guarded.MAX_THROTTLE, "100")
                        .start();
                BatchSender flood = new BatchSender(broker, "", "127.0.0.2");
                BatchSender neighbour = new BatchSender(broker, "", "127.0.0.3")) {
            Heap heap = new Heap(broker);
            broker.createTopic(FLOODED, PARTITIONS);

            Ballast.fill(directory, NEARLY_FULL_PERCENT);
            Ballast.drop(directory);
            long nextId = heap.fill(flood, FIRST_ID, 1.3);
            heap.assertLine("Tollgate packs producers: ", "topic flooded");
            assertEquals(0, heap.get("HeapRefusals"));

            keepFullUntilRefused(heap, directory, flood, nextId);
            assertTrue(heap.packedBudgets() < 1.8, "refused only at " + heap.packedBudgets() + " budgets");
            assertEquals(Errors.NONE, neighbour.send(FLOODED, 1, 0).error());

            long records = heap.records();
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, FIRST_ID, (int) (nextId - FIRST_ID)));
            assertEquals(records, heap.records(), "retries were stored twice");
            assertEquals(0, heap.get("Forgotten"));
            assertEquals(0, heap.get("Faults"));
        }
    }

    /** The agent believes only several readings that differ, and takes one each second. */
    private static void keepFullUntilRefused(Heap heap, Path ballast, BatchSender flood, long firstId)
            throws Exception {
        for (int reading = 0; heap.get("HeapRefusals") == 0; reading++) {
            assertTrue(reading < MAX_READINGS, "the flood is not refused");
            Ballast.fill(ballast, NEARLY_FULL_PERCENT + reading % 3);
            Thread.sleep(1_000);
            // The first may get a turn.
            flood.flood(FLOODED, PARTITIONS, firstId + 2 * reading, 2);
        }
    }
}
