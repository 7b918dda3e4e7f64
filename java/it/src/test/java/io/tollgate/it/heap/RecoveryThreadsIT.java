package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.it.Release;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.PartitionFiles;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka loads all partitions at once, each in a thread of its own. The producers of one partition
 * fit into the heap budget unpacked, but those of all partitions are larger than the heap.
 */
@Release
class RecoveryThreadsIT {
    private static final int HEAP_MB = 256;
    private static final int PARTITIONS = 16;
    private static final int PRODUCERS = 120_000;

    @ParameterizedTest(name = "from snapshots: {0}")
    @ValueSource(booleans = {true, false})
    void the_broker_starts_and_keeps_all_producers(boolean hasSnapshots) throws Exception {
        try (BrokerProcess broker = Guarded.broker("recovery-threads")
                .kafkaDefaults()
                .heapMb(HEAP_MB)
                .property("num.recovery.threads.per.data.dir", "" + PARTITIONS)
                .property("broker.heartbeat.interval.ms", "300")
                .start()) {
            broker.createTopic(FLOODED, PARTITIONS);
            broker.stop();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                try (PartitionFiles files = new PartitionFiles(broker, FLOODED, partition)) {
                    // Kafka replays only what follows a snapshot.
                    files.addProducers(1);
                    files.snapshot();
                    files.roll();
                    files.addProducers(PRODUCERS - 1);
                    if (hasSnapshots) {
                        files.snapshot();
                    }
                }
            }

            Heap heap = new Heap(broker);
            heap.startAgain(PARTITIONS);
            assertEquals(PARTITIONS * PRODUCERS, broker.producerIdCount());
            assertEquals(0, heap.get("Faults"));
            try (BatchSender client = heap.connect(2)) {
                long offset = PRODUCERS / 2;
                assertEquals(new Stored(Errors.NONE, offset), client.send(FLOODED, PartitionFiles.idAt(offset), 0));
            }
        }
    }
}
