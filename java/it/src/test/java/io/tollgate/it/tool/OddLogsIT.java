package io.tollgate.it.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Gives a real broker odd times and odd batches, and kills it. Compares what {@code tollgate advise}
 * reads with Kafka's own tool, and what it predicts with the broker after its next start.
 */
@Release
class OddLogsIT {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final long HOUR_MS = 3_600_000;
    private static final String TOPIC = "odd";
    private static final String SEGMENT = "00000000000000000000.log";
    private static final int PARTITIONS = 16;
    private static final int ODD_HEADERS = 14;
    private static final int SWAPPED = 15;

    static Stream<String> versions() {
        return KafkaVersion.supported().stream().map(KafkaVersion::version).distinct();
    }

    @ParameterizedTest
    @MethodSource("versions")
    void the_tool_reads_and_keeps_what_the_broker_does(String version) throws Exception {
        Path home = Files.createDirectories(BuildTree.itTarget().resolve("operator").resolve("odd-" + version));
        try (BrokerProcess broker = BrokerProcess.builder("odd-" + version).kafka(version)
                .property("producer.id.expiration.ms", Long.toString(HOUR_MS))
                // So only a start drops entries.
                .property("producer.id.expiration.check.interval.ms", Long.toString(HOUR_MS))
                .property("log.retention.ms", "-1")
                // The default before Kafka 4.
                .property("log.message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE)).start()) {
            broker.createTopic(TOPIC, PARTITIONS);
            try (RawProducer producer = new RawProducer(broker, null, 30_000)) {
                sendTimes(producer);
                sendHeaders(producer);
                for (int id = 0; id < 9; id++) {
                    assertEquals(Errors.NONE, OddBatch.of(id, 0, System.currentTimeMillis()).send(producer, TOPIC, SWAPPED));
                }
            }
            long before = broker.producerIdCount();
            broker.kill();
            Path swapped = broker.data().resolve(TOPIC + "-" + SWAPPED).resolve(SEGMENT);
            Files.move(swapped, swapped.resolveSibling(SEGMENT + ".swap"));

            JsonNode advice = advise(broker, home, "killed");
            compareHeaders(broker, advice, home);
            assertEquals(before, advice.at("/restart/entries_on_disk").asLong());
            long after = advice.at("/restart/entries").asLong();
            assertTrue(0 < after && after < before, after + " of " + before);
            broker.start();
            Map<Integer, Integer> kept = kept(broker);
            assertEquals(9, kept.get(SWAPPED));
            assertEquals(kept, counts(advice, "entries"));
            Eventually.assertEquals(after, broker::producerIdCount);

            // Now the entries come from snapshots.
            broker.stop();
            assertEquals(kept, counts(advise(broker, home, "stopped"), "entries"));
        }
    }

    /** Each partition gets one producer, with its own kind of times. */
    private static void sendTimes(RawProducer producer) throws Exception {
        long now = System.currentTimeMillis();
        long[][] times = {{now}, {-1}, {0}, {now / 1_000}, {now * 1_000}, {now * 1_000_000}, {5 * 24 * HOUR_MS},
            {now + HOUR_MS / 2}, {now + 48 * HOUR_MS}, {now - 400 * 24 * HOUR_MS}, {now - HOUR_MS * 2 / 3},
            {now, now - 5 * HOUR_MS}, {now - 5 * HOUR_MS, now}, {now * 1_000, -1}};
        for (int partition = 0; partition < times.length; partition++) {
            for (int sequence = 0; sequence < times[partition].length; sequence++) {
                assertEquals(Errors.NONE, OddBatch.of(100 + partition, sequence, times[partition][sequence]).send(producer, TOPIC, partition));
            }
        }
    }

    private static void sendHeaders(RawProducer producer) throws Exception {
        long now = System.currentTimeMillis();
        for (OddBatch batch : List.of(new OddBatch(200, 0, 0, 0x80, now), new OddBatch(201, 0, 0, 0xff00, now),
                new OddBatch(-2, 0, 0, 0, now), new OddBatch(Long.MIN_VALUE, -1, -1, 0, now),
                new OddBatch(-1, -7, -1, 0, now), new OddBatch(-1, -1, -7, 0, now))) {
            assertEquals(Errors.NONE, batch.send(producer, TOPIC, ODD_HEADERS), batch.toString());
        }
    }

    private static void compareHeaders(BrokerProcess broker, JsonNode advice, Path home) throws Exception {
        List<KafkaDump.Batch> dumped =
                KafkaDump.of(broker, List.of(Path.of(TOPIC + "-" + ODD_HEADERS, SEGMENT)), home.resolve("dump")).batches();
        assertEquals(6, dumped.size());
        assertEquals(dumped.size(), counts(advice, "batches").get(ODD_HEADERS));
        assertEquals((int) dumped.stream().filter(batch -> batch.producerId() >= 0).count(), counts(advice, "producer_ids").get(ODD_HEADERS));
    }

    private static JsonNode advise(BrokerProcess broker, Path home, String name) throws Exception {
        ToolRun run = ToolRun.of(home, name, "advise", "--json", "--expiration", "1h", broker.data().toString());
        assertEquals(0, run.status(), run.errors());
        return JSON.readTree(run.output());
    }

    /** One field for each partition of the topic. */
    private static Map<Integer, Integer> counts(JsonNode advice, String field) {
        Map<Integer, Integer> counts = new TreeMap<>();
        for (JsonNode partition : advice.get("partitions")) {
            if (partition.get("topic").asText().equals(TOPIC)) {
                counts.put(partition.get("partition").asInt(), partition.get(field).asInt());
            }
        }
        return counts;
    }

    private static Map<Integer, Integer> kept(BrokerProcess broker) throws Exception {
        Map<Integer, Integer> kept = new TreeMap<>();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, PARTITIONS);
            List<TopicPartition> all = Stream.iterate(0, n -> n + 1).limit(PARTITIONS).map(n -> new TopicPartition(TOPIC, n)).toList();
            admin.describeProducers(all).all().get()
                    .forEach((partition, state) -> kept.put(partition.partition(), state.activeProducers().size()));
        }
        return kept;
    }
}
