package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.TransactionalIds;
import java.nio.file.Path;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A heap that is full of something else than producer state, with each garbage collector. The
 * transactional IDs take between one and two budgets: only there could a reading of the heap do
 * harm.
 */
@Release
class CollectorsIT {
    private static final int NEARLY_FULL_PERCENT = 88;
    private static final long FIRST_ID = 100_000;
    private static final int MAX_READINGS = 20;
    private static final int BYTES_OF_ID = 410;
    private static final int IDS_PER_READING = 3;

    private int ids;

    @ParameterizedTest
    @ValueSource(strings = {"G1", "Z", "Shenandoah", "Parallel", "Serial"})
    void a_full_heap_refuses_only_a_flood_and_only_if_it_stays_full(String collector, @TempDir Path directory)
            throws Exception {
        try (BrokerProcess broker = Guarded.broker("collector-" + collector)
                        .jvmArgument("-XX:-UseG1GC")
                        .jvmArgument("-XX:+Use" + collector + "GC")
                        .jvmArgument(Ballast.option(directory))
                        // A budget for about 130 packed transactional IDs.
                        .property(Heap.SHARE, "0.0001")
                        .property(Guarded.MAX_THROTTLE, "100")
                        .start();
                BatchSender flood = new BatchSender(broker, "", "127.0.0.2");
                BatchSender neighbour = new BatchSender(broker, "", "127.0.0.3")) {
            Heap heap = new Heap(broker);
            broker.createTopic(FLOODED, PARTITIONS);

            Ballast.fill(directory, NEARLY_FULL_PERCENT);
            Ballast.drop(directory);
            int producers = heap.entriesToFill(1) / PARTITIONS;
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, FIRST_ID, producers));
            heap.awaitStore();
            double idsInBudget = (double) heap.get("HeapBudgetBytes") / BYTES_OF_ID;
            while (ids < 1.2 * idsInBudget) {
                TransactionalIds.await(flood.connection(), nextName());
            }
            assertEquals(0, heap.get("HeapRefusals"));

            keepFullUntilRefused(heap, directory, flood);
            assertTrue(ids < 1.8 * idsInBudget, "refused only at " + ids / idsInBudget + " budgets");
            assertEquals(
                    Errors.NONE.code(),
                    TransactionalIds.ask(neighbour.connection(), "neighbour").errorCode());
            assertEquals(Errors.NONE, neighbour.send(FLOODED, 1, 0).error());

            heap.assertRecognised(flood, FIRST_ID, producers);
            assertEquals(0, heap.get("Forgotten"));
            assertEquals(0, heap.get("Faults"));
        }
    }

    private String nextName() {
        return TransactionalIds.incompressible("", ids++, BYTES_OF_ID - 24);
    }

    /** The agent believes only several readings that differ, and takes one each second. */
    private void keepFullUntilRefused(Heap heap, Path ballast, BatchSender flood) throws Exception {
        for (int reading = 0; heap.get("HeapRefusals") == 0; reading++) {
            assertTrue(reading < MAX_READINGS, "the flood is not refused");
            Ballast.fill(ballast, NEARLY_FULL_PERCENT + reading % 3);
            Thread.sleep(1_000);
            for (int i = 0; i < IDS_PER_READING; i++) {
                TransactionalIds.ask(flood.connection(), nextName());
            }
        }
    }
}
