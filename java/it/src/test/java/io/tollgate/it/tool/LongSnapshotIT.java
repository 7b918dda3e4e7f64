package io.tollgate.it.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Ci;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.PartitionFiles;
import java.nio.file.Path;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows the tool's advice on a stock broker that takes a snapshot of over a million entries for corrupt. */
@Ci
class LongSnapshotIT {
    private static final String TOPIC = "flood";
    private static final int ENTRIES = 1_000_001;
    /** The log has the batches of only so many producers, so that the replay is quick. */
    private static final int IN_LOG = 20_000;

    private static final long MB = 1 << 20;

    @Test
    void the_broker_keeps_the_expired_entries_that_the_tool_has_counted(@TempDir Path temp) throws Exception {
        BrokerBuilder builder = BrokerProcess.builder("long-snapshot").property("producer.id.expiration.ms", "1");
        try (BrokerProcess broker = builder.start()) {
            broker.createTopic(TOPIC, 1);
            broker.stop();
            try (PartitionFiles files = new PartitionFiles(broker, TOPIC, 0)) {
                files.addCompactedProducers(ENTRIES - IN_LOG + 1);
                files.addProducers(IN_LOG - 1);
                files.snapshot();
            }
            JsonNode advice = advise(broker, temp);
            assertEquals(IN_LOG, advice.get("entries").asLong(), 0.01 * IN_LOG);

            builder.heapMb((int) Math.ceil(advice.get("least_broker_heap_bytes").asDouble() / MB));
            broker.start();
            try (Admin admin = broker.admin()) {
                Topics.awaitLeaders(admin, TOPIC, 1);
            }
            assertTrue(broker.log().contains("Failed to load producer snapshot"), "Kafka rejects the snapshot");
            assertEquals(IN_LOG, broker.producerIdCount());
        }
    }

    /** With little memory, the tool counts a sample. That is far quicker. */
    private static JsonNode advise(BrokerProcess broker, Path temp) throws Exception {
        String properties = broker.logFile().resolveSibling("server.properties").toString();
        ToolRun run = ToolRun.of(temp, "advise", "advise", properties, "--memory", "16", "--json");
        assertEquals(0, run.status(), run.errors());
        return new ObjectMapper().readTree(run.output()).get("restart");
    }
}
