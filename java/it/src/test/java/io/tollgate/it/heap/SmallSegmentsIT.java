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
import org.junit.jupiter.api.Test;

/**
 * Follows the advice of docs/troubleshooting.md for a broker that does not merge ended
 * transactions: lower {@code segment.bytes}. In one segment, these would fill the heap.
 */
@Release
class SmallSegmentsIT {
    private static final int TRANSACTIONS = 900_000;
    /** The number of transactions that take about 7 MB. */
    private static final int IN_SEGMENT = 50_000;

    @Test
    void a_broker_that_does_not_merge_recovers_many_transactions_from_small_segments() throws Exception {
        try (BrokerProcess broker = Guarded.broker("small-segments")
                .heapMb(128)
                .property(Guarded.MODE, "off")
                .start()) {
            broker.createTopic(FLOODED, 1);
            broker.kill();
            try (PartitionFiles files = new PartitionFiles(broker, FLOODED, 0)) {
                for (int sequence = 0; sequence < TRANSACTIONS; sequence++) {
                    if (sequence > 0 && sequence % IN_SEGMENT == 0) {
                        files.roll();
                    }
                    files.addTransactional(7, sequence);
                    files.commit(7);
                }
            }

            Heap heap = new Heap(broker);
            heap.startAgain(1);
            try (BatchSender client = heap.connect(2)) {
                assertEquals(new Stored(Errors.NONE, 2L * TRANSACTIONS), client.send(FLOODED, 1, 0));
            }
        }
    }
}
