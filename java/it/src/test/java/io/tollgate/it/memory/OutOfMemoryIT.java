package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Fills the heap of a stock broker, and follows docs/out-of-memory.md. It prints the times, and asserts none. */
@Ci
@Order(1)
class OutOfMemoryIT {
    private static final int HEAP_MB = 128;
    private static final int PARTITIONS = 50;
    /** Their entries would take twice the heap. */
    private static final int MOST_IDS = 20_000;
    /** Over one budget of entries. */
    private static final int FURTHER_IDS = 2_000;

    private static final int EXPIRATION_MS = 60_000;
    private static final long FIRST_PID = 1_000_000;
    private static final long RETRYING_PID = 900_000;

    private BrokerBuilder builder;
    private BrokerProcess broker;
    private IncidentPage page;
    /** The page refers to the guide for the command that counts entries. */
    private IncidentPage guide;

    static Stream<String> versions() {
        List<String> all =
                KafkaVersion.supported().stream().map(KafkaVersion::version).toList();
        // The newest one of each major version. CI has time for only the first.
        return Stream.of("4.", "3.")
                .flatMap(major ->
                        all.stream().filter(one -> one.startsWith(major)).limit(1))
                .limit(Size.of(1, 2));
    }

    @ParameterizedTest
    @MethodSource("versions")
    void the_page_leads_from_a_full_heap_to_a_guarded_broker(String version, @TempDir Path temp) throws Exception {
        // As with Kafka's start script, the process stays when its heap is full.
        builder = BrokerProcess.builder("incident-" + version)
                .kafka(version)
                .heapMb(HEAP_MB)
                .jvmArgument("-XX:-ExitOnOutOfMemoryError");
        try (BrokerProcess started = builder.start()) {
            broker = started;
            page = new IncidentPage(broker, HEAP_MB, temp);
            Path guideHome = Files.createDirectory(temp.resolve("guide"));
            guide = new IncidentPage(broker, HEAP_MB, guideHome, IncidentPage.read("guide.md"));
            broker.createTopic("flood", PARTITIONS);
            broker.createTopic("orders", 1);
            JsonNode advice;
            try (KafkaProducer<String, String> idle = new KafkaProducer<>(Producers.settings(broker, "", Map.of()))) {
                idle.send(new ProducerRecord<>("orders", "before")).get();
                sendTheSameBatch();
                sendTheSameBatch();
                assertEquals(2, Log.read(broker, "orders", 1).size(), "Kafka drops a duplicate");
                fillTheHeap();
                advice = recover(idle);
            }
            sendTheSameBatch();
            assertEquals(4, Log.read(broker, "orders", 1).size(), "one of the idle producer, and the duplicate");
            goBackTooEarly(advice);
            startGuarded();
            emptyWhileItRuns();
            page.run("--delete-config producer.id.expiration.ms");
            assertEquals(Set.of(), page.notRun());
        }
    }

    private void sendTheSameBatch() throws IOException {
        try (RawProducer raw = new RawProducer(broker, "", 60_000)) {
            assertEquals(Errors.NONE, raw.send("orders", 1, RETRYING_PID).error());
        }
    }

    private void fillTheHeap() throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(10);
        Future<?> large = CompletableFuture.completedFuture(null);
        try (Flood flood = Flood.steady(broker, "", "flood", PARTITIONS, FIRST_PID, 1_000, MOST_IDS)) {
            while (!(broker.output() + broker.log()).contains("java.lang.OutOfMemoryError")) {
                assertTrue(System.nanoTime() < deadline, "the heap is not full after " + flood.totals());
                // Not in this thread: a write to a broker that reads nothing blocks until it is killed.
                large = large.isDone() ? CompletableFuture.runAsync(this::sendLargeMessage) : large;
                Thread.sleep(1_000);
            }
            tell("out of memory after %,d producer IDs", flood.totals().accepted());
        }
    }

    /** With small requests alone, the broker collects garbage for minutes before its first error. */
    private void sendLargeMessage() {
        try (RawProducer raw = new RawProducer(broker, "", 1_000)) {
            raw.send("no-such-topic", 0, 1, -1, (short) 0, 0, (short) 1, new byte[1_000_000]);
        } catch (IOException expected) {
            // The broker is about to fall.
        }
    }

    /** @return what the tool said about a restart */
    private JsonNode recover(KafkaProducer<String, String> idle) throws Exception {
        long alarm = System.nanoTime();
        broker.kill();
        long killed = System.nanoTime();
        // Status 2: the crash has left half a batch.
        JsonNode advice = new ObjectMapper()
                .readTree(page.run("tollgate advise", " --json 2> errors.txt || [ $? = 2 ]"))
                .get("restart");
        assertFalse(advice.get("fits").asBoolean(true), advice.toString());
        page.run("' producer.id.expiration.ms=");
        Thread.sleep(Math.max(0, EXPIRATION_MS - (System.nanoTime() - killed) / 1_000_000));
        start();
        assertEquals(0, entries());
        idle.send(new ProducerRecord<>("orders", "after")).get();
        tell("took a message %.0f s after the OutOfMemoryError", (System.nanoTime() - alarm) / 1e9);
        assertEquals(
                10,
                page.run("*.snapshot")
                        .lines()
                        .filter(line -> line.contains("/flood-"))
                        .count());
        return advice;
    }

    /** A restart without the setting loads what the tool has said. */
    private void goBackTooEarly(JsonNode advice) throws Exception {
        Jmx.Live healthy = live();
        assertTrue(healthy.withoutBytesMb() < HEAP_MB / 4, healthy.toString());
        broker.stop();
        page.run("sed -i");
        // Enough room to answer. And the next step need not wait for ten minutes.
        builder.heapMb(HEAP_MB * 3 / 2);
        Guarded.append(broker, "producer.id.expiration.check.interval.ms", "2000");
        start();
        long entries = entries();
        double realMb = live().withoutBytesMb() - healthy.withoutBytesMb();
        double advisedMb = advice.get("heap_bytes").asLong() / 1048576.0;
        tell(
                "%.0f MiB in use. Without the setting %,d entries in %.1f MiB more; the tool said %,d in %.1f MiB",
                healthy.mb(), entries, realMb, advice.get("entries").asLong(), advisedMb);
        assertEquals(entries, advice.get("entries").asLong(), 0.001 * entries);
        assertEquals(realMb, advisedMb, 0.15 * realMb);
    }

    private void emptyWhileItRuns() throws Exception {
        broker.stop();
        builder.heapMb(HEAP_MB * 3 / 2).agent(null);
        start();
        page.run("--add-config producer.id.expiration.ms");
        Eventually.assertContains("producer.id.expiration.ms=60000", () -> page.run("--describe"));
        // The two producers of the other topic may be younger than a minute.
        Eventually.assertAtMost(2, () -> broker.producerIdCount());
    }

    /** The disk still has the whole flood, and no setting lets Kafka drop it. */
    private void startGuarded() throws Exception {
        broker.stop();
        builder.heapMb(HEAP_MB).agent(BuildTree.agentJar());
        start();
        Eventually.assertContains("Tollgate packs producers", broker::log);
        assertTrue(page.run("grep").contains("topic flood"));
        try (BatchSender flood = new BatchSender(broker, "", "127.0.0.1")) {
            assertEquals(0, flood.flood("flood", PARTITIONS, 2 * FIRST_PID, FURTHER_IDS), "the flood is refused");
        }
        assertEquals(0, Guarded.total(broker, "Forgotten"));
        assertTrue(page.run("grep").contains("at 127.0.0.1 client.id \"raw\""));
        assertTrue(live().mb() < HEAP_MB * 0.8);
    }

    private void start() throws Exception {
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, "flood", PARTITIONS);
        }
    }

    private long entries() throws Exception {
        return Long.parseLong(guide.run("kafka-jmx.sh").replaceFirst("(?s).*Value\t(\\d+).*", "$1"));
    }

    private Jmx.Live live() throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.live();
        }
    }

    private void tell(String format, Object... arguments) {
        ClientRun.tell("  Kafka " + broker.kafkaVersion() + ": " + format, arguments);
    }
}
