package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.PartitionFiles;
import java.nio.file.Files;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker packs entries that a stock broker could hold too, and loses the agent unprepared. */
@Ci
class StockLimitIT {
    /** They take more than the budget of a heap of 128 MB. */
    private static final int PRODUCERS = 100_000;

    @Test
    void a_removal_forgets_nobody_if_the_metric_says_so_although_an_earlier_start_had_split_the_snapshot()
            throws Exception {
        BrokerBuilder builder =
                Guarded.broker("stock-limit").heapMb(128).property("broker.heartbeat.interval.ms", "300");
        try (BrokerProcess broker = builder.start()) {
            Heap heap = new Heap(broker);
            broker.createTopic(FLOODED, 1);
            broker.stop();
            try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
                files.addProducers(PRODUCERS);
            }
            Files.delete(broker.data().resolve(".kafka_cleanshutdown"));

            // This budget lowers the stock limit to about 40,000 entries.
            Guarded.append(broker, Heap.SHARE, "0.02");
            heap.startAgain(1);
            assertStatusSays(broker, "would forget producers");
            assertTrue(heap.producers().size() < PRODUCERS);
            broker.stop();

            Guarded.append(broker, Heap.SHARE, "0.25");
            heap.startAgain(1);
            assertEquals(PRODUCERS, heap.get("PackedEntries"));
            assertEquals(PRODUCERS, heap.producers().size());
            Eventually.assertEquals(-1L, () -> heap.get("RemovalIdleSeconds"));
            broker.stop();

            builder.agent(null);
            heap.startAgain(1);
            assertEquals(PRODUCERS, broker.producerIdCount());
            try (BatchSender client = heap.connect(2)) {
                assertEquals(new Stored(Errors.NONE, 0), client.send(FLOODED, PartitionFiles.idAt(0), 0));
            }
        }
    }

    private static void assertStatusSays(BrokerProcess broker, String words) throws Exception {
        Eventually.assertEquals(words, () -> {
            String output = Status.of(List.of(broker)).output();
            return output.contains(words) ? words : output;
        });
    }
}
