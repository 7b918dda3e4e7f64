package io.tollgate.it.lives;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.ManualShell;
import io.tollgate.it.Release;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.client.PartitionFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "If you cannot wait" in docs/install.md, after a flood into an open segment. */
@Release
class RemovalIT {
    private static final String TOPIC = "flooded";
    private static final int PRODUCERS = 1_000_000;
    private static final int EMPTY_FILE_BYTES = 62;
    private static final String EXPIRATION = "producer.id.expiration.ms";

    private final BrokerBuilder builder = Guarded.broker("removal")
            .heapMb(128)
            // The agent then samples the times of writes each second.
            .jvmArgument("-Dtollgate.test.window.ms=16000")
            .property("broker.heartbeat.interval.ms", "300")
            .property("producer.id.expiration.check.interval.ms", "500");

    private BrokerProcess broker;

    @Test
    void a_stock_broker_survives_a_crash_only_after_the_segment_has_rolled(@TempDir Path home) throws Exception {
        try (BrokerProcess started = builder.start()) {
            broker = started;
            floodAndLetItExpire();
            removeAgentAndCrash();
            assertThrows(Exception.class, this::start);
            assertTrue((broker.output() + broker.log()).contains("OutOfMemoryError"));
            broker.kill();

            builder.agent(BuildTree.agentJar());
            start();
            ManualShell shell = new ManualShell(broker, home, Duration.ofMinutes(2));
            shell.run(commandWith("--add-config segment.ms"));
            try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
                // As if the minute had passed.
                client.setClockAhead(120_000);
                assertEquals(new Stored(Errors.NONE, PRODUCERS), client.send(TOPIC, 1, 0));
            }
            shell.run(commandWith("--delete-config segment.ms"));
            removeAgentAndCrash();
            start();
            try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
                assertEquals(new Stored(Errors.NONE, PRODUCERS), client.send(TOPIC, 1, 0), "a retry");
                assertEquals(new Stored(Errors.NONE, PRODUCERS + 1), client.send(TOPIC, 2, 0));
            }
        }
    }

    private void floodAndLetItExpire() throws Exception {
        broker.createTopic(TOPIC, 1);
        assertEquals(-1, Guarded.total(broker, "RemovalIdleSeconds"));
        broker.stop();
        try (PartitionFiles files = new PartitionFiles(broker, TOPIC, 0)) {
            files.addProducers(PRODUCERS - 1);
            files.snapshot();
        }
        long startNs = System.nanoTime();
        start();
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
            // Kafka takes a new snapshot only after a write. The one from before the agent is too
            // large for a stock broker.
            assertEquals(new Stored(Errors.NONE, PRODUCERS - 1), client.send(TOPIC, 3, 0));
        }
        Eventually.assertAtLeast(3, () -> Guarded.total(broker, "RemovalIdleSeconds"));
        long idleS = Guarded.total(broker, "RemovalIdleSeconds");
        assertTrue(idleS <= (System.nanoTime() - startNs) / 1e9, idleS + " s is from before the start");
        broker.stop();
        // This stands for the day until they expire.
        Guarded.append(broker, EXPIRATION, "1000");
        start();
        Eventually.assertEquals(-1L, () -> Guarded.total(broker, "RemovalIdleSeconds"));
        Eventually.assertEquals(List.of(), this::filesWithEntries);
    }

    private List<Path> filesWithEntries() throws Exception {
        try (Stream<Path> files = Files.list(broker.data().resolve(TOPIC + "-0"))) {
            return files.filter(file -> file.toString().endsWith(".tollgate")
                            && file.toFile().length() > EMPTY_FILE_BYTES)
                    .toList();
        }
    }

    private void removeAgentAndCrash() throws Exception {
        broker.stop();
        builder.agent(null);
        start();
        broker.kill();
    }

    private void start() throws Exception {
        broker.start();
        try (Admin admin = broker.admin()) {
            Topics.awaitLeaders(admin, TOPIC, 1);
        }
    }

    /** The page's one command of kafka-configs that has these words. */
    private static String commandWith(String words) throws Exception {
        String page = Files.readString(BuildTree.repository().resolve("docs/install.md"));
        return page.replace("\\\n", "")
                .lines()
                .filter(line -> line.contains("bin/kafka-configs.sh") && line.contains(words))
                .findFirst()
                .orElseThrow()
                .replace("TOPIC", TOPIC);
    }
}
