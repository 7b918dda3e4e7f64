package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The agent starts a broker that transactional IDs have killed. The heap that {@code status} and the
 * tool name for a removal is enough, and so are the tool's steps back to the old heap.
 * {@code -Dtollgate.cluster.version} chooses another Kafka.
 */
@Ci
@NeedsTools
class TransactionalIdHeapIT {
    private static final int HEAP_MB = 96;
    private static final int FLOOD_IDS = 250_000;
    /** The array that holds the 43 characters of a flooded ID. */
    private static final int NAME_ARRAY_BYTES = 64;

    private static final long MB = 1 << 20;
    private static final long HOUR_MS = 3_600_000;
    private static final String TOPIC = "orders";
    private static final String EXPIRATION = "transactional.id.expiration.ms";

    private final List<KafkaProducer<String, String>> producers = new ArrayList<>();
    private BrokerBuilder builder;
    private BrokerProcess broker;
    private IncidentPage page;
    private int realIds;

    @AfterEach
    void closeProducers() {
        producers.forEach(producer -> producer.close(Duration.ZERO));
    }

    @Test
    void the_agent_saves_a_heap_full_of_transactional_ids_and_the_advice_leads_back_to_a_stock_broker(
            @TempDir Path temp) throws Exception {
        builder = BrokerProcess.builder("transactional-ids")
                .kafka(BrokerCluster.VERSION)
                .heapMb(HEAP_MB)
                // The cleaner then needs one pass, and begins at once.
                .property("log.cleaner.dedupe.buffer.size", Long.toString(8 * MB))
                .property("log.cleaner.backoff.ms", "200");
        try (BrokerProcess started = builder.start()) {
            broker = started;
            page = new IncidentPage(broker, HEAP_MB, temp);
            TransactionLogFiles files = new TransactionLogFiles(broker);
            broker.createTopic(TOPIC, 1);
            KafkaProducer<String, String> idle = producer("idle");
            commit(idle, "before");
            KafkaProducer<String, String> open = producer("open");
            open.beginTransaction();
            open.send(new ProducerRecord<>(TOPIC, "open all the time")).get();
            useEachCodec(files);
            assertToolCountsTheRealIds();
            double emptyMb = liveMb();

            broker.stop();
            files.addPast(System.currentTimeMillis() - 2 * HOUR_MS, List.of("idle", "open"), FLOOD_IDS);
            JsonNode flooded = advise();
            assertTrue(flooded.at("/with_agent/fits").asBoolean(), flooded.toString());
            assertFalse(flooded.get("fits").asBoolean(true), flooded.toString());
            assertStockBrokerDies();
            startWithAgent(flooded.get("transactional_ids"));
            int namedMb = (int) (Guarded.total(broker, "RemovalHeapBytes") / MB) + 1;
            assertTrue(Status.of(List.of(broker)).output().contains("-Xmx" + namedMb + "m"));
            broker.kill();
            startWithoutAgent(flooded.get("transactional_ids"), namedMb, emptyMb);

            expire(flooded.at("/transactional_ids/advice"));
            setTopic("max.compaction.lag.ms", "60000");
            // Kafka closes the segment at the next write.
            open.commitTransaction();
            Eventually.assertThat(
                    "that it fits without the agent",
                    this::advise,
                    advice -> advice.get("fits").asBoolean());
            goBack();
            assertOnlyTheIdleProducerFails(idle, open);
        }
    }

    /** Kafka compresses this topic only if an operator says so. */
    private void useEachCodec(TransactionLogFiles files) throws Exception {
        for (String codec : List.of("gzip", "snappy", "lz4", "zstd", "uncompressed")) {
            setTopic("compression.type", codec);
            Eventually.assertEquals(codec.replace("uncompressed", "none"), () -> {
                producer("\u03b1-" + realIds).close();
                var batches = files.batches();
                return batches.get(batches.size() - 1).compressionType().toString();
            });
        }
    }

    private void setTopic(String key, String value) throws Exception {
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TransactionLogFiles.TOPIC);
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(topic, List.of(set))).all().get();
        }
    }

    private void assertToolCountsTheRealIds() throws Exception {
        JsonNode restart = advise();
        try (Admin admin = broker.admin()) {
            assertEquals(realIds, admin.listTransactions().all().get().size());
        }
        assertEquals(realIds, restart.at("/transactional_ids/ids").asInt());
        assertEquals(1, restart.at("/transactional_ids/ids_in_transaction").asInt());
        assertTrue(restart.at("/with_agent/fits").asBoolean(), restart.toString());
    }

    private void assertStockBrokerDies() throws Exception {
        try {
            broker.start();
        } catch (IOException mayEndBeforeItServes) {
            // The next line checks why.
        }
        Eventually.assertContains("java.lang.OutOfMemoryError", broker::output);
        broker.kill();
    }

    private void startWithAgent(JsonNode ids) throws Exception {
        builder.agent(BuildTree.agentJar());
        broker.start();
        awaitLoaded(realIds + FLOOD_IDS);
        Eventually.assertAtLeast(FLOOD_IDS, () -> Guarded.total(broker, "PackedTransactionalIds"));
        long bytes = Guarded.total(broker, "TransactionalIdBytes");
        long advised = ids.get("peak_packed_bytes").asLong()
                - ids.get("load_buffer_bytes").asLong();
        tell("packed, the IDs take %,d bytes; the tool said %,d", bytes, advised);
        assertTrue(bytes <= advised && advised < 2 * bytes);
        try (Admin admin = broker.admin()) {
            List<String> all = admin.listTransactions().all().get().stream()
                    .map(TransactionListing::transactionalId)
                    .toList();
            assertTrue(all.size() < FLOOD_IDS && all.contains("open"), all.size() + " IDs");
            var onlyOpen = new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING));
            assertEquals(1, admin.listTransactions(onlyOpen).all().get().size());
        }
        assertTrue(broker.log().contains("Tollgate shortens a response to ListTransactions"));
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    /** Takes the smaller of the two heaps that {@code status} and the tool have named. */
    private void startWithoutAgent(JsonNode ids, int namedMb, double emptyMb) throws Exception {
        assertEquals(realIds + FLOOD_IDS, ids.get("ids").asInt());
        int heapMb =
                Math.min(namedMb, (int) (ids.at("/advice/broker_heap_bytes").asLong() / MB));
        builder.heapMb(heapMb).agent(null);
        broker.start();
        awaitLoaded(realIds + FLOOD_IDS);
        double realMb = liveMb() - emptyMb + (double) FLOOD_IDS * NAME_ARRAY_BYTES / MB;
        double advisedMb = ids.get("heap_bytes").asDouble() / MB;
        tell(
                "%,d IDs take %.0f MiB; the tool said %.0f MiB; it starts with -Xmx%dm",
                FLOOD_IDS, realMb, advisedMb, heapMb);
        assertTrue(realMb <= advisedMb && advisedMb < 1.5 * realMb, realMb + " MiB, but the tool said " + advisedMb);
        broker.kill();
    }

    /** All IDs expire at once in the old heap. The open transaction is as old, and must stay. */
    private void expire(JsonNode advice) throws Exception {
        assertEquals(HOUR_MS, advice.get("expiration_ms").asLong());
        Guarded.append(broker, EXPIRATION, Long.toString(HOUR_MS));
        Guarded.append(broker, "transaction.remove.expired.transaction.cleanup.interval.ms", "10000");
        builder.heapMb(HEAP_MB).agent(BuildTree.agentJar());
        broker.start();
        Eventually.assertEquals(realIds - 1, () -> {
            // The tool would take the processor from the broker.
            Thread.sleep(1_000);
            return advise().at("/transactional_ids/ids").asInt();
        });
        JsonNode ids = advise().get("transactional_ids");
        assertEquals(1, ids.get("ids_in_transaction").asInt());
        assertEquals("compaction", ids.at("/advice/cure").asText(), "it is too early to go back");
    }

    private void goBack() throws Exception {
        assertEquals(0, Guarded.total(broker, "Faults"));
        assertEquals(0, Guarded.total(broker, "RemovalHeapBytes"));
        broker.stop();
        Guarded.append(broker, EXPIRATION, Long.toString(HOUR_MS * 24 * 7));
        builder.agent(null);
        broker.start();
        awaitLoaded(realIds - 1);
    }

    private void assertOnlyTheIdleProducerFails(KafkaProducer<String, String> idle, KafkaProducer<String, String> open)
            throws Exception {
        commit(open, "after");
        ExecutionException price = assertThrows(ExecutionException.class, () -> commit(idle, "fails"));
        assertInstanceOf(InvalidPidMappingException.class, price.getCause());
        commit(producer("idle"), "anew");
        Eventually.assertEquals(
                List.of("before", "open all the time", "after", "anew"), () -> Log.read(broker, TOPIC, 1));
    }

    private KafkaProducer<String, String> producer(String id) {
        Map<String, String> settings = Map.of("transactional.id", id, "transaction.timeout.ms", "900000");
        KafkaProducer<String, String> producer = new KafkaProducer<>(Producers.settings(broker, "", settings));
        producers.add(producer);
        producer.initTransactions();
        realIds++;
        return producer;
    }

    private static void commit(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(TOPIC, value)).get();
        producer.commitTransaction();
    }

    private JsonNode advise() throws Exception {
        return new ObjectMapper()
                .readTree(page.run("tollgate advise", " --json"))
                .get("restart");
    }

    /** After a crash, Kafka loads the IDs twice. So the log does not show when it has finished. */
    private void awaitLoaded(int ids) throws Exception {
        try (Admin admin = broker.admin()) {
            admin.describeTransactions(List.of("open")).all().get();
        }
        assertTrue(broker.log().contains("Finished loading " + ids + " transaction metadata"));
    }

    /** Without byte arrays, because KRaft takes further buffers of 8 MiB when the machine is busy. */
    private double liveMb() throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.live().withoutBytesMb();
        }
    }

    private void tell(String format, Object... arguments) {
        ClientRun.tell("  Kafka " + broker.kafkaVersion() + ": " + format, arguments);
    }
}
