package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.Ci;
import io.tollgate.it.ManualShell;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerCluster;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Ports;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.BatchSender.Stored;
import io.tollgate.it.metrics.PrometheusServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A leak on a cluster, as its operator meets it. The test runs the command that status prints,
 * waits for a yes, follows "Remove" in docs/install.md, and then replaces a broker's disk.
 */
@NeedsTools
@Ci
class LeakIncidentIT {
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 50;
    private static final int PODS = 8;
    /** The leak has 400,000 entries, which a stock broker with this heap cannot hold. */
    private static final int PRODUCERS_OF_POD = 1_000;

    private static final String EXPIRATION = "producer.id.expiration.ms";
    private static final Pattern BLOCK = Pattern.compile("```sh\n(.*?)\n *```", Pattern.DOTALL);

    private final List<BrokerBuilder> builders = List.of(node(), node().roles("broker"));
    private BrokerCluster cluster;
    private BrokerProcess leader;
    private BrokerProcess follower;
    private ManualShell shell;
    private long nextId = 1_000_000;

    private static BrokerBuilder node() {
        return Guarded.broker("incident")
                .heapMb(128)
                .property(Guarded.MAX_THROTTLE, "1")
                .property("broker.heartbeat.interval.ms", "300")
                .property("producer.id.expiration.check.interval.ms", "500")
                .property("log.retention.check.interval.ms", "500")
                .property("log.initial.task.delay.ms", "0");
    }

    @Test
    void the_operator_stops_the_leak_and_removes_the_agent_only_when_that_is_safe(@TempDir Path home) throws Exception {
        try (BrokerCluster started = BrokerCluster.start(2, id -> builders.get(id - 1));
                Admin admin = started.admin()) {
            cluster = started;
            leader = cluster.node(1);
            follower = cluster.node(2);
            shell = new ManualShell(leader, home, Duration.ofMinutes(2));
            Map<Integer, List<Integer>> replicas = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                replicas.put(partition, cluster.replicas(1));
            }
            Topics.create(admin, TOPIC, replicas, 1);
            awaitAnswer(follower, "Yes");

            leak();
            stopTheLeak();
            letTheEntriesExpire();
            theRecordsStillCountAfterARestart();
            deleteTheRecords();
            unloadTheRules(Files.createDirectory(home.resolve("prometheus")));
            deleteTheQuota();
            removeTheAgent(admin);
        }
    }

    private void leak() throws Exception {
        try (BatchSender client = connect()) {
            for (int pod = 0; pod < PODS; pod++) {
                client.connection().setClientId("checkout-" + pod);
                assertEquals(0, client.flood(TOPIC, PARTITIONS, nextId, PRODUCERS_OF_POD), "refused");
                nextId += PRODUCERS_OF_POD;
            }
        }
        for (BrokerProcess broker : List.of(leader, follower)) {
            Eventually.assertContains("WARN Tollgate is beyond the stock limit", broker::log);
        }
        awaitAnswer(leader, "No. A client leaks");
        awaitAnswer(follower, "No. The broker has more producers .* after 24 h.* 168 h in topic orders");
    }

    private void stopTheLeak() throws Exception {
        Status status = Status.of(List.of(leader));
        assertEquals(1, status.exitStatus(), status.output());
        shell.run(status.output().split("stop: .*\n")[1].split("\n")[0]);
        Eventually.assertContains("client.id checkout-{number} of user ANONYMOUS may use 100 ", leader::log);
        long startNs = System.nanoTime();
        try (BatchSender leak = connect();
                BatchSender bystander = connect()) {
            bystander.connection().setClientId("checkout-api");
            int passed = 0;
            for (int i = 0; i < 300; i++) {
                leak.connection().setClientId("checkout-" + i);
                passed += leak.send(TOPIC, nextId++, 0).passed() ? 1 : 0;
                assertTrue(bystander.send(TOPIC, nextId++, 0).passed(), "the bystander at the same address");
            }
            assertEquals(100, passed, 1 + (System.nanoTime() - startNs) / 36e9);
        }
        assertTrue(statusOf(leader).get("stop_command").isNull(), "it advises the same quota again");
    }

    /** This stands for a day of waiting. */
    private void letTheEntriesExpire() throws Exception {
        String alter = "clean_env bin/kafka-configs.sh --bootstrap-server localhost:9092 --alter"
                + " --entity-type brokers --entity-default ";
        shell.run(alter + "--add-config " + EXPIRATION + "=1000");
        Eventually.assertEquals(0L, leader::producerIdCount);
        Eventually.assertEquals(0L, follower::producerIdCount);
        shell.run(alter + "--delete-config " + EXPIRATION);
        assertEquals(0, Guarded.total(leader, "BeyondStockLimit"));
        // Its verdict on the leak would last for a quarter of an hour.
        leader.restart();
        awaitAnswer(leader, "No. The logs have about 400400 producers, .* topic orders. .* in about 168 h");
    }

    private void theRecordsStillCountAfterARestart() throws Exception {
        follower.stop();
        assertFalse(advisesRemoval(follower));
        follower.start();
        awaitAnswer(follower, "No. The logs have about 400400 producers");
        assertEquals(0, follower.producerIdCount());
    }

    private void deleteTheRecords() throws Exception {
        shell.run(block("retention.ms").replace("=3600000", "=1"));
        awaitAnswer(leader, "Yes");
        awaitAnswer(follower, "Yes");
        shell.run(block("retention.ms").replace("=3600000", "=604800000"));
        String output = shell.run(block(".jar status") + " || true");
        assertTrue(output.contains("remove: Yes"), output);
    }

    private void unloadTheRules(Path home) throws Exception {
        try (PrometheusServer prometheus = new PrometheusServer(home, Ports.free())) {
            String check = "export no_proxy=127.0.0.1; "
                    + block("api/v1/rules").replace("localhost:9090", prometheus.address()) + " || true";
            Eventually.assertContains("TollgateNotRunning", () -> shell.run(check));
            prometheus.unloadRules();
            Eventually.assertEquals("", () -> shell.run(check));
        }
    }

    private void deleteTheQuota() throws Exception {
        String listed = shell.run(block("--describe"));
        assertTrue(listed.contains("'checkout-{number}' are producer_ids_rate=100"), listed);
        shell.run(block("--delete-config producer_ids_rate"));
        Eventually.assertContains("Tollgate quota removed: client.id checkout-{number}", leader::log);
    }

    private void removeTheAgent(Admin admin) throws Exception {
        Stored written = send();
        builders.forEach(builder -> builder.agent(null));
        follower.stop();
        assertTrue(advisesRemoval(follower));
        follower.start();
        cluster.awaitInSync(admin, TOPIC);
        leader.restart();
        cluster.awaitInSync(admin, TOPIC);
        String output = shell.run(block(".jar status") + " || true");
        assertTrue(output.contains("no agent"), output);
        assertTrue(shell.run(block("find ")).contains("tollgate.packed"));

        follower.stop();
        follower.replaceDisk();
        follower.start();
        Eventually.assertEquals((long) PARTITIONS, follower::producerIdCount);
        cluster.awaitInSync(admin, TOPIC);
        cluster.leadAsPreferred(admin, TOPIC);
        assertEquals(written, send(), "a retry");
    }

    private Stored send() throws Exception {
        try (BatchSender client = connect()) {
            Stored stored = client.send(TOPIC, PARTITIONS, nextId, 0);
            assertEquals(Errors.NONE, stored.error());
            return stored;
        }
    }

    private BatchSender connect() throws Exception {
        return new BatchSender(leader, "", "127.0.0.1");
    }

    private boolean advisesRemoval(BrokerProcess broker) throws Exception {
        Path settings = broker.logFile().resolveSibling("server.properties");
        String json = shell.run("tollgate advise '" + settings + "' --heap 128M --json");
        JsonNode answer = new ObjectMapper().readTree(json).at("/restart/removal/can_remove");
        assertTrue(answer.isBoolean(), json);
        return answer.asBoolean();
    }

    private static JsonNode statusOf(BrokerProcess broker) throws Exception {
        String json =
                Status.with(List.of("--json", "127.0.0.1:" + broker.jmxPort())).output();
        return new ObjectMapper().readTree(json).at("/brokers/0");
    }

    private static void awaitAnswer(BrokerProcess broker, String beginning) throws Exception {
        Eventually.assertThat(
                beginning,
                () -> (String) broker.attribute("kafka.server:type=ProducerIdsRemoval", "Answer"),
                answer -> answer.matches(beginning + ".*"));
    }

    /** Returns the one block of "Remove" that has these words. */
    private static String block(String words) throws Exception {
        List<String> found = BLOCK.matcher(IncidentPage.read("install.md").split("## Remove\n")[1])
                .results()
                .map(block -> block.group(1).replace("TOPIC", TOPIC))
                .filter(block -> block.contains(words))
                .toList();
        assertEquals(1, found.size(), "blocks with " + words);
        return found.get(0);
    }
}
