package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.PartitionFiles;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** The newest Kafka takes a snapshot of over a million entries for corrupt. */
@Ci
class SnapshotLimitIT {
    private static final String TOPIC = "orders";
    private static final int KAFKAS_LIMIT = 1_000_000;
    private static final int PRODUCERS = KAFKAS_LIMIT + 1;

    /** A split snapshot could take over a million entries from this heap. Little of it is used. */
    private static final int HEAP_MB = 4_096;

    @Test
    void the_agent_loads_a_longer_one_and_leaves_none_for_a_rollback() throws Exception {
        BrokerBuilder builder = Guarded.broker("long-snapshot").heapMb(HEAP_MB);
        try (BrokerProcess broker = builder.start()) {
            broker.createTopic(TOPIC, 1);
            broker.stop();
            // A replay would find only the last producer.
            try (PartitionFiles files = new PartitionFiles(broker, TOPIC, 0)) {
                files.addCompactedProducers(PRODUCERS);
                files.snapshot();
                files.roll();
            }
            assertEquals(PRODUCERS, entriesAfterStart(broker));
            assertEquals(0, Guarded.total(broker, "PackedEntries"));
            broker.stop();

            // This budget lowers the stock limit, but not the size of a split snapshot.
            Guarded.append(broker, "producer.id.quota.heap.share", "0.01");
            assertEquals(PRODUCERS, entriesAfterStart(broker));
            broker.stop();

            builder.agent(null);
            assertEquals(KAFKAS_LIMIT - 1, entriesAfterStart(broker), "all but the link");
        }
    }

    private static long entriesAfterStart(BrokerProcess broker) throws Exception {
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, 1);
        }
        assertFalse(broker.log().contains("Failed to load producer snapshot"));
        return broker.producerIdCount();
    }
}
