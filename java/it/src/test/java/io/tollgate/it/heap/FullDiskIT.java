package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.unguarded.Namespace;
import java.io.File;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Several flooded logs recover many segments at once, on one disk that is nearly full. */
@Ci
class FullDiskIT {
    private static final int LOGS = 4;
    /** In each log. They take about 0.6 MB when they are packed, and 7 MB in a stock snapshot. */
    private static final int PRODUCERS = 150_000;
    /**
     * The agent leaves 1 MB free. Kafka's indexes and checkpoints use a part of that, and so does
     * the one block that each snapshot needs.
     */
    private static final long MIN_FREE_BYTES = 256 << 10;

    private BrokerBuilder builder;
    private BrokerProcess broker;
    private Heap heap;

    private void floodAndCrash(int segments) throws Exception {
        builder = Guarded.broker("full-disk")
                .heapMb(128)
                .property("broker.heartbeat.interval.ms", "300")
                .property("num.recovery.threads.per.data.dir", "" + LOGS);
        broker = builder.start();
        heap = new Heap(broker);
        broker.createTopic(FLOODED, Heap.PARTITIONS);
        broker.stop();
        for (int partition = 0; partition < LOGS; partition++) {
            try (PartitionFiles files = new PartitionFiles(broker, FLOODED, partition)) {
                files.addProducers(PRODUCERS - segments);
                for (int segment = 0; segment < segments; segment++) {
                    files.roll();
                    files.addProducers(1);
                }
            }
        }
        Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
    }

    @AfterEach
    void end() {
        broker.close();
    }

    @Test
    void nothing_is_lost_with_fewer_free_bytes_than_a_stock_broker_needs() throws Exception {
        floodAndCrash(12);
        recoverWithFreeMb(18);
        assertEquals(List.of(), heap.lines("Tollgate cannot"));
        assertEquals(LOGS * PRODUCERS, broker.producerIdCount());
    }

    @Test
    void kafka_replays_the_log_if_not_even_the_packed_files_fit() throws Exception {
        // Few segments, because each one replays the log from its start.
        floodAndCrash(3);
        recoverWithFreeMb(2);
        heap.assertLine("Tollgate cannot write", "must stay free for Kafka", "That snapshot stays empty");
        assertEquals(LOGS * PRODUCERS, broker.producerIdCount());
    }

    private void recoverWithFreeMb(long freeMb) throws Exception {
        builder.launcher(Namespace.withCopyOf(broker.data(), freeMb << 20));
        heap.startAgain(Heap.PARTITIONS);
        assertEquals(LOGS * PRODUCERS, heap.records());
        assertFalse(broker.log().contains("No space left"));
        assertEquals(0, heap.get("Faults"));
        long free = freeBytes();
        assertTrue(free >= MIN_FREE_BYTES, "only " + free + " bytes are left for Kafka");
    }

    /** The disk is mounted in the broker's own namespace, so the path goes through /proc. */
    private long freeBytes() throws Exception {
        Object pid = broker.attribute("java.lang:type=Runtime", "Pid");
        return new File("/proc/" + pid + "/root" + broker.data().toAbsolutePath()).getUsableSpace();
    }
}
