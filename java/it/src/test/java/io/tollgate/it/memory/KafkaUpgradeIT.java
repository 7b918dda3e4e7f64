package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.MainPromise;
import io.tollgate.it.agent.Check;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jdks;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.PartitionFiles;
import io.tollgate.it.client.Producers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker that depends on the agent moves to a changed Kafka. It either goes on packing, or stops
 * before it changes a file. The tests then take each way out that its line names.
 */
@MainPromise
class KafkaUpgradeIT {
    private static final String TOPIC = "orders";
    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String STOPS = "Tollgate stops this broker before it changes a log";
    private static final String COORDINATOR_JAR = "kafka-transaction-coordinator";
    private static final String ID = "org/apache/kafka/coordinator/transaction/TransactionMetadata";
    private static final String ENTRY = "org/apache/kafka/storage/internals/log/ProducerStateEntry";

    /** They fill a stock broker's heap of 96 MB. */
    private static final int IDS = 250_000;

    private static final int PRODUCERS = 60_000;

    @TempDir
    private Path temp;

    private BrokerBuilder builder;
    private BrokerProcess broker;

    @Test
    void packed_ids_survive_a_new_number_and_a_new_name_but_an_unknown_object_stops_the_broker() throws Exception {
        builder = Guarded.broker("upgrade-ids").heapMb(96);
        try (BrokerProcess started = builder.start()) {
            broker = started;
            TransactionLogFiles files = new TransactionLogFiles(broker);
            broker.createTopic(TOPIC, 1);
            producer("idle").close();
            KafkaProducer<String, String> open = producer("open");
            try {
                open.beginTransaction();
                open.send(new ProducerRecord<>(TOPIC, "open all the time")).get();
                broker.stop();
                files.addPast(System.currentTimeMillis(), List.of("idle"), IDS);
                surviveKnownChanges();
                startWithTheNamedHeap();
                open.commitTransaction();
                Eventually.assertEquals(List.of("open all the time"), () -> Log.read(broker, TOPIC, 1));
            } finally {
                open.close(Duration.ZERO);
            }
        }
    }

    private void surviveKnownChanges() throws Exception {
        NextKafka next = NextKafka.in(temp.resolve("fits"))
                .withField(COORDINATOR_JAR, ID, "nextProducerEpoch", "S")
                .withRenamedField("kafka_2.13", "kafka/coordinator/transaction/TransactionStateManager", "time");
        assertCheckSays(next, 0, "OK: ");
        next.install(builder);
        startAndLoadIds();
        assertEquals("none", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
        Eventually.assertAtLeast(IDS, () -> Guarded.total(broker, "PackedTransactionalIds"));
        assertEquals(0, Guarded.total(broker, "Faults"));
        broker.stop();
    }

    private void startWithTheNamedHeap() throws Exception {
        NextKafka next =
                NextKafka.in(temp.resolve("misfits")).withField(COORDINATOR_JAR, ID, "owner", "Ljava/lang/String;");
        assertCheckSays(next, 2, "has the unknown field owner");
        next.install(builder);
        String line = assertStops("has the unknown field owner");
        Matcher heap = Pattern.compile("Go back to the Kafka version that it ran on, .* Or start it with -Xmx(\\d+)m")
                .matcher(line);
        assertTrue(heap.find(), line);

        // This collector keeps a part of -Xmx for itself.
        builder.heapMb(Integer.parseInt(heap.group(1)))
                .jvmArgument("-XX:-UseG1GC")
                .jvmArgument("-XX:+UseSerialGC");
        startAndLoadIds();
        assertEquals("packed-ids", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
    }

    private void startAndLoadIds() throws Exception {
        int before = broker.log().length();
        broker.start();
        Eventually.assertContains(
                "Finished loading " + (IDS + 2) + " transaction",
                () -> broker.log().substring(before));
    }

    private KafkaProducer<String, String> producer(String id) {
        Map<String, String> settings = Map.of("transactional.id", id, "transaction.timeout.ms", "900000");
        KafkaProducer<String, String> producer = new KafkaProducer<>(Producers.settings(broker, "", settings));
        producer.initTransactions();
        return producer;
    }

    @Test
    void entries_stop_the_broker_only_beyond_the_stock_limit() throws Exception {
        NextKafka next = NextKafka.in(temp).withField("kafka-storage", ENTRY, "novelty", "J");
        assertCheckSays(next, 2, "novelty");
        builder = Guarded.broker("upgrade-entries").heapMb(128).property("broker.heartbeat.interval.ms", "300");
        try (BrokerProcess started = builder.start()) {
            broker = started;
            Path required = broker.data().resolve("tollgate.required");
            broker.createTopic(TOPIC, 1);
            broker.stop();
            try (PartitionFiles files = new PartitionFiles(broker, TOPIC, 0)) {
                files.addProducers(PRODUCERS);
            }
            Files.delete(broker.data().resolve(".kafka_cleanshutdown"));
            // This budget lowers the stock limit to about 40,000 entries.
            Guarded.append(broker, SHARE, "0.02");
            startAndCountEntries();
            Eventually.assertEquals(true, () -> Files.exists(required));
            broker.stop();

            builder.agent(damagedAgent());
            assertStops("its jar is damaged");
            builder.agent(BuildTree.agentJar());
            next.install(builder);
            String line = assertStops("novelty");
            assertTrue(line.contains("Or remove the agent as docs/install.md says, which forgets producers"), line);
            // An earlier release has written no such file.
            Files.delete(required);
            assertStops(TOPIC + "-0");

            NextKafka.uninstall(builder);
            Guarded.append(broker, SHARE, "0.25");
            startAndCountEntries();
            broker.stop();
            assertFalse(Files.exists(required));
            next.install(builder);
            startAndCountEntries();
            assertEquals("heap-budget", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
        }
    }

    @Test
    void check_warns_of_a_change_that_leaves_packing_on() throws Exception {
        NextKafka next = NextKafka.in(temp)
                .withRenamedField("kafka-storage", "org/apache/kafka/storage/internals/log/SkimpyOffsetMap", "slots");
        assertCheckSays(next, 1, "cleaner-buffer      off: ");
    }

    private void startAndCountEntries() throws Exception {
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, 1);
        }
        assertEquals(PRODUCERS, broker.producerIdCount());
    }

    /** Returns a copy of the agent's jar in which one byte of a class has changed. */
    private Path damagedAgent() throws IOException {
        byte[] jar = Files.readAllBytes(BuildTree.agentJar());
        jar[new String(jar, StandardCharsets.ISO_8859_1).indexOf("admit/Guard.class") + 300] ^= 1;
        return Files.write(temp.resolve("damaged.jar"), jar);
    }

    private static void assertCheckSays(NextKafka kafka, int exitStatus, String words) throws Exception {
        Check check = Check.of(Jdks.home(Jdks.OWN), kafka.home());
        assertEquals(exitStatus, check.exitStatus(), check.output());
        assertTrue(check.output().contains(words), check.output());
    }

    /** Asserts that a start fails with one line that names this cause, and returns the line. */
    private String assertStops(String cause) throws Exception {
        List<String> files = files();
        int before = broker.log().length();
        assertThrows(IOException.class, broker::start);
        assertEquals(1, broker.exitCode());
        assertEquals(files, files());
        List<String> lines = broker.log()
                .substring(before)
                .lines()
                .filter(line -> line.contains("Tollgate"))
                .toList();
        assertEquals(1, lines.size(), lines::toString);
        assertTrue(lines.get(0).contains("ERROR " + STOPS) && lines.get(0).contains(cause), lines::toString);
        return lines.get(0);
    }

    /** Returns the name, size and time of each file, including those of the metadata log. */
    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.walk(broker.data())) {
            return files.map(Path::toFile)
                    .map(file -> file + " " + file.length() + " " + file.lastModified())
                    .sorted()
                    .toList();
        }
    }
}
