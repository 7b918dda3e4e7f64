package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Store;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker with 128 MB in mode pack answers like a stock broker with far more heap. */
@Ci
class PackModeIT {
    private static final long FIRST_ID = 100_000;
    /** A budget for about 12,000 packed entries. */
    private static final String TINY_SHARE = "0.0005";

    private static final int SAMPLES = 200;
    private static final int WHILE_BLOCKED = 100;

    @Test
    void a_switch_to_pack_ends_the_refusals_and_a_flood_loses_nothing() throws Exception {
        int producers = Size.of(200_000, 2_000_000) / PARTITIONS;
        try (BrokerProcess broker = Guarded.broker("pack-mode")
                .heapMb(128)
                .property(Heap.SHARE, TINY_SHARE)
                .property(Guarded.MAX_THROTTLE, "100")
                .property("broker.heartbeat.interval.ms", "300")
                .start()) {
            Heap heap = new Heap(broker);
            broker.createTopic(FLOODED, PARTITIONS);
            long endId = FIRST_ID + producers;
            try (BatchSender flood = heap.connect(2)) {
                Store.block(broker);
                long refused = heap.floodUntilRefused(flood, FIRST_ID);
                Guarded.setMode(broker, "pack");
                assertEquals(0, flood.flood(FLOODED, PARTITIONS, refused, WHILE_BLOCKED), "refused");
                heap.assertLine("Tollgate in mode pack would refuse new producers: ", "WARN", "topic flooded");
                Store.unblock(broker);
                long nextId = refused + WHILE_BLOCKED;
                assertEquals(0, flood.flood(FLOODED, PARTITIONS, nextId, (int) (endId - nextId)), "refused");
            }
            heap.assertLine("Tollgate moves producers to disk: ", "WARN", "topic flooded");
            Eventually.assertAtLeast(producers * PARTITIONS - heap.entriesToFill(1), () -> heap.get("StoredEntries"));
            assertNothingIsLost(heap, endId);

            // The logs load in mode enforce, because the dynamic config arrives after that.
            broker.kill();
            heap.startAgain(PARTITIONS);
            assertNothingIsLost(heap, endId);
        }
    }

    private static void assertNothingIsLost(Heap heap, long endId) throws Exception {
        long entries = (endId - FIRST_ID) * PARTITIONS;
        assertEquals(entries, heap.broker().producerIdCount());
        try (BatchSender client = heap.connect(2)) {
            for (long id = FIRST_ID; id < endId; id += (endId - FIRST_ID) / SAMPLES) {
                assertEquals(
                        Errors.NONE, client.send(FLOODED, PARTITIONS, id, 0).error());
            }
        }
        assertEquals(entries, heap.records(), "retries were stored twice");
        assertEquals(0, heap.get("Forgotten"));
        assertEquals(0, heap.get("Faults"));
    }
}
