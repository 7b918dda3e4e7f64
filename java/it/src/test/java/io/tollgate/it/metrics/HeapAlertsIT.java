package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.it.memory.IncidentPage;
import io.tollgate.it.unguarded.Namespace;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a real broker through packing, the store and refusals, and watches a real Prometheus and
 * the command status.
 */
@NeedsTools
@Ci
class HeapAlertsIT {
    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String SMALL_SHARE = "0.0002";
    private static final String TOPIC = "flooded";
    private static final int HEAP_MB = 512;
    private static final double HEAP_BYTES = HEAP_MB << 20;
    private static final int PARTITIONS = 20;
    /** The budget has 244 unpacked entries, which are 12 producer IDs in all partitions. */
    private static final int BUDGET_IDS = 12;
    /** Far more than two budgets of packed entries, or of transactional IDs. */
    private static final int MOST_IDS = 10_000;
    /** Enough for Kafka's next writes, but less than the 1 MB that the agent leaves free. */
    private static final long NEARLY_FULL_BYTES = 512 << 10;

    private final List<Long> newIdNanos = new ArrayList<>();
    private BrokerProcess broker;
    private PrometheusServer prometheus;
    private long pid = 1_000_000;

    @Test
    void each_step_shows_in_its_alert_and_in_the_dashboard(@TempDir Path temp) throws Exception {
        Exporter exporter = new Exporter();
        try (BrokerProcess started = builder("heap-alerts", exporter).start();
                PrometheusServer server = new PrometheusServer(temp, exporter.port)) {
            broker = started;
            prometheus = server;
            broker.createTopic(TOPIC, PARTITIONS);
            withoutBudget();
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                raw.setClientId("leak\033[2J\u009b\n");
                addTransactionalIds(raw);
                pack(raw);
                moveToDisk(raw);
                refuse(raw);
                endTheRefusals(raw, temp, exporter);
            }
            assertFalse(broker.log().contains("ERROR"), broker.log());
            stopAnswering();
        }
    }

    @Test
    void a_full_disk_pages_and_free_space_ends_the_refusals(@TempDir Path temp) throws Exception {
        Exporter exporter = new Exporter();
        BrokerBuilder builder = builder("store-alerts", exporter);
        try (BrokerProcess started = builder.start();
                PrometheusServer server = new PrometheusServer(temp, exporter.port)) {
            broker = started;
            prometheus = server;
            broker.stop();
            builder.launcher(Namespace.withCopyOf(broker.data(), 32 << 20));
            broker.start();
            broker.createTopic(TOPIC, PARTITIONS);
            // The disk is mounted in the broker's own namespace, so the path goes through /proc.
            Object process = broker.attribute("java.lang:type=Runtime", "Pid");
            Path ballast = Path.of("/proc/" + process + "/root" + broker.data().toAbsolutePath(), "ballast");
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                blockTheStore(raw, ballast);
                Files.delete(ballast);
                Eventually.assertAbove(0, () -> titled("Store"));
                Eventually.assertEquals(0.0, () -> panel("tollgate_store_blocked"));
                Eventually.assertEquals(Errors.NONE, () -> addEntries(raw));
            }
            assertFalse(broker.log().contains("ERROR"), broker.log());
        }
    }

    private static BrokerBuilder builder(String name, Exporter exporter) throws Exception {
        return BrokerProcess.builder(name)
                .heapMb(HEAP_MB)
                // In WatchIT, the two agents have the other order.
                .jvmArgument(exporter.jvmArgument())
                .jvmArgument("-javaagent:" + BuildTree.agentJar())
                .property(SHARE, SMALL_SHARE)
                .property(Guarded.MAX_THROTTLE, "100");
    }

    private void blockTheStore(RawProducer raw, Path ballast) throws Exception {
        Eventually.assertEquals(0.0, () -> panel("tollgate_store_blocked"));
        assertEquals("inactive", state("TollgateStoreBlocked"));
        for (int i = 0; Guarded.total(broker, "RefusedForHeap") == 0; i++) {
            assertTrue(i < MOST_IDS, "nobody is refused");
            keepNearlyFull(ballast);
            addEntries(raw);
        }
        Eventually.assertEquals("firing", () -> state("TollgateStoreBlocked"));
        Eventually.assertEquals(1.0, () -> prometheus.value("count(instance:tollgate_heap:refusing)"));
        assertEquals(Set.of("TollgateStoreBlocked"), stages());
        assertEquals(1.0, prometheus.value(Dashboard.queriesOf("Store").get(1)));
        assertEquals(0.0, titled("Store"));
        Eventually.assertEquals(100.0, () -> titled("Limit used"));
        String status = assertStatus(2, "cannot move producers to disk");
        assertFalse(status.contains("mode=pack"), "without refusals, the log directory would fail:\n" + status);
        // The alert tells the operator to search for this line.
        Eventually.assertContains("Tollgate cannot move producers", broker::log);
    }

    /** Grows or shrinks the file until {@link #NEARLY_FULL_BYTES} of its disk are free. */
    private static void keepNearlyFull(Path ballast) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(ballast.toFile(), "rw")) {
            long excess = ballast.toFile().getUsableSpace() - NEARLY_FULL_BYTES;
            if (excess > 0) {
                file.seek(file.length());
                file.write(new byte[(int) excess]);
            } else {
                file.setLength(file.length() + excess);
            }
        }
    }

    private void withoutBudget() throws Exception {
        set(SHARE, "0");
        Eventually.assertEquals("pending", () -> state("TollgateHeapUnprotected"));
        Eventually.assertEquals(Double.NaN, () -> titled("Limit used"));
        assertStatus(1, "does not bound the heap");
        set(SHARE, SMALL_SHARE);
        Eventually.assertEquals("inactive", () -> state("TollgateHeapUnprotected"));
        Eventually.assertAbove(0, () -> panel("tollgate_heap_budget_bytes"));
    }

    /** Follows the advice of status, with the command of the manual. */
    private void endTheRefusals(RawProducer raw, Path home, Exporter exporter) throws Exception {
        assertStatus(2, "producer.id.quota.mode=pack");
        IncidentPage page = new IncidentPage(broker, HEAP_MB, home, IncidentPage.read("troubleshooting.md"));
        page.run("export KAFKA_OPTS='" + exporter.jvmArgument() + "'; ", "mode=pack", "");
        Eventually.assertEquals("pack", () -> broker.attribute(Guarded.TOTALS, "Mode"));

        long counted = Guarded.total(broker, "HeapRefusals");
        Eventually.assertEquals(0.0, () -> {
            assertEquals(Errors.NONE, addTransactionalId(raw));
            return titled("Requests refused") + titled("Requests refused for the heap");
        });
        assertEquals(
                0.0,
                prometheus.value(
                        Dashboard.queriesOf("Produce requests by decision").get(3)));
        assertTrue(Guarded.total(broker, "HeapRefusals") > counted, "mode enforce would have refused nobody");
        Eventually.assertEquals("inactive", () -> state("TollgateRefusesNewProducers"));
        assertStatus(1, "would ", "messages could fail");
    }

    private void stopAnswering() throws Exception {
        broker.kill();
        Eventually.assertEquals(1.0, () -> titled("Nodes without metrics"));
        Eventually.assertEquals("pending", () -> state("TollgateNoMetrics"));
        assertEquals(
                1.0, prometheus.value(Dashboard.queriesOf("Requests refused").get(2)));
        assertEquals(100.0, titled("Limit used"));
        assertTrue(titled("Store") > 0);
        assertEquals(1.0, prometheus.value("count(instance:tollgate_heap:near_limit)"));
    }

    /** Kafka's count of producer IDs does not show these. */
    private void addTransactionalIds(RawProducer raw) throws Exception {
        for (int i = 0; i < 10; i++) {
            TransactionalIds.await(raw, newTransactionalId());
        }
        Eventually.assertAbove(10_000, () -> HEAP_BYTES * titled("Heap for producer state"));
        Eventually.assertAbove(10_000, () -> HEAP_BYTES * titled("Heap for producer state on each broker"));
        assertFirstRow(0);
        assertEquals(Double.NaN, panel(Dashboard.FORECAST), "no forecast must not look like no time");
    }

    private void pack(RawProducer raw) throws Exception {
        long first = pid;
        assertEquals("inactive", state("TollgatePacksProducers"));
        for (int i = 0; i < 5 * BUDGET_IDS; i++) {
            assertEquals(Errors.NONE, addEntries(raw));
        }
        Eventually.assertEquals("pending", () -> state("TollgatePacksProducers"));
        assertPanelShows("tollgate_packed_entries", "PackedEntries");
        assertPanelShows("tollgate_packed_bytes", "PackedBytes");
        assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, first).error());
        Eventually.assertAbove(0, () -> panel("rate(tollgate_unpacked_entries_total"));
        assertEquals(0.0, panel("tollgate_heap_step_taken"));
        assertEquals(0.0, titled("Store"));
        assertEquals("inactive", state("TollgateNearLimit"));
        assertFirstRow(0);
        assertStatus(0, "keeps producers packed");
    }

    /** The leak goes on until the disk has more than the refusal threshold. Nobody is paged. */
    private void moveToDisk(RawProducer raw) throws Exception {
        long twoBudgets = 2 * Guarded.total(broker, "HeapBudgetBytes");
        for (int i = 0; Guarded.total(broker, "StoreBytes") < twoBudgets; i++) {
            assertTrue(i < MOST_IDS, "the entries do not move to disk");
            assertEquals(Errors.NONE, addEntries(raw));
        }
        assertPanelShows("tollgate_stored_entries", "StoredEntries");
        assertPanelShows("tollgate_store_bytes", "StoreBytes");
        assertPanelShows("tollgate_packed_entries", "PackedEntries");
        assertTrue(prometheus.value("tollgate_store_written_bytes_total") >= twoBudgets);
        assertFirstRow(0);
        Eventually.assertEquals(Set.of("TollgateClientLeaks", "TollgateBeyondStockLimit"), this::activeAlerts);
        assertSourceIsNamed("ALERTS{alertname=\"TollgateClientLeaks\"}");
        Eventually.assertEquals(1.0, () -> prometheus.value("tollgate_leak"));
        assertSourceIsNamed("tollgate_leak");
        assertSourceIsNamed(Dashboard.queriesOf("Top source on each broker").get(0));
        assertEquals(1.0, titled("Top source on each broker"));
        assertStatus(1, "keeps producers on disk", TOPIC, (String) broker.attribute(Guarded.TOTALS, "HeapFix"));
        // The alert tells the operator to search for this line.
        Eventually.assertContains("Tollgate moves producers to disk", broker::log);
    }

    private void assertSourceIsNamed(String query) throws Exception {
        JsonNode series = prometheus.query(query);
        assertEquals(1, series.size(), series.toString());
        assertEquals(
                List.of("ANONYMOUS", "leak\\u001b[2J\\u009b\\n", TOPIC),
                Stream.of("user", "client_id", "topic")
                        .map(label -> series.at("/0/metric/" + label).asText())
                        .toList());
    }

    /** Transactional IDs cannot leave the heap. */
    private void refuse(RawProducer raw) throws Exception {
        for (int i = 0; Guarded.total(broker, "RefusedForHeap") == 0; i++) {
            assertTrue(i < MOST_IDS, "nobody is refused");
            addTransactionalId(raw);
        }
        Eventually.assertEquals("firing", () -> state("TollgateRefusesNewProducers"));
        assertEquals(Set.of("TollgateRefusesNewProducers"), stages());
        Eventually.assertEquals(2.0, () -> panel("tollgate_heap_step_taken"));
        assertTrue(panel("tollgate_heap_used_bytes") >= panel("tollgate_heap_budget_bytes"));
        assertEquals("inactive", state("TollgateStoreBlocked"));
        assertEquals("inactive", state("TollgateHeapUnprotected"));
        assertFirstRow(2);
        Eventually.assertEquals(0.0, () -> panel(Dashboard.FORECAST));
        Eventually.assertThat("the flood's pace", () -> titled("New producer IDs per hour by user"), this::isPace);
        assertStatus(
                2,
                "100 %",
                "refuses new producers",
                "127.0.0.1 client.id \"leak",
                System.getProperty("tollgate.version"),
                (String) broker.attribute(Guarded.TOTALS, "HeapFix"));
    }

    private void assertFirstRow(int step) throws Exception {
        assertEquals("Limit used", Dashboard.firstRow().get(0));
        for (String title : Dashboard.firstRow()) {
            Eventually.assertEquals("agrees", () -> {
                double shown = titled(title);
                return agrees(title, shown, step) ? "agrees" : title + " = " + shown + " at step " + step;
            });
        }
    }

    private boolean agrees(String title, double shown, int step) throws Exception {
        return switch (title) {
            case "Limit used" ->
                shown == Guarded.total(broker, "HeapLimitPercent") && (step == 0 ? shown < 40 : shown >= 70);
            case "Store" -> shown == Guarded.total(broker, "StoredEntries");
            case "Requests refused" -> Math.round(shown) == (step < 2 ? 0 : 1) && shown >= 0;
            case "Time left" -> shown == Guarded.total(broker, "HeapNextStepSeconds");
            case "Heap for producer state" -> Math.round(shown * HEAP_BYTES) == Guarded.total(broker, "HeapUsedBytes");
            case "New producer IDs per hour" -> isPace(shown);
            case "Brokers with Tollgate" -> shown == 1;
            case "Producer IDs on the brokers" -> shown == broker.producerIdCount();
            case "Fullest heap" -> shown > 0 && shown < 1;
            case "Nodes without metrics", "Internal errors", "Ignored quotas" -> shown == 0;
            default -> throw new AssertionError("no check for the tile " + title);
        };
    }

    /**
     * Compares the rate with the IDs that this test has sent in five minutes. Prometheus
     * extrapolates a little.
     */
    private boolean isPace(double perHour) {
        long since = System.nanoTime() - TimeUnit.MINUTES.toNanos(5);
        long sent = newIdNanos.stream().filter(nanos -> nanos > since).count();
        return Math.abs(perHour / 12 - sent) <= 0.25 * sent;
    }

    /** Lets a new producer write to all partitions. */
    private Errors addEntries(RawProducer raw) throws IOException {
        return raw.send(TOPIC, PARTITIONS, newId()).error();
    }

    private Errors addTransactionalId(RawProducer raw) throws IOException {
        return Errors.forCode(TransactionalIds.ask(raw, newTransactionalId()).errorCode());
    }

    private String newTransactionalId() {
        return TransactionalIds.incompressible("", newId(), 1_400);
    }

    private long newId() {
        newIdNanos.add(System.nanoTime());
        return pid++;
    }

    /** @return the output */
    private String assertStatus(int exitStatus, String... parts) throws Exception {
        Status status = Status.of(List.of(broker));
        assertEquals(exitStatus, status.exitStatus(), status.output());
        assertTrue(status.output().matches("([ -~]+\n){3,10}"), status.output());
        for (String part : parts) {
            assertTrue(status.output().contains(part), part + " is not in:\n" + status.output());
        }
        return status.output();
    }

    private void assertPanelShows(String metric, String attribute) throws Exception {
        Eventually.assertThat(
                "the same positive number in the panel and in JMX",
                () -> List.of(panel(metric), (double) Guarded.total(broker, attribute)),
                both -> both.get(0) > 0 && both.get(0).equals(both.get(1)));
    }

    /** @return the alerts that are pending or firing */
    private Set<String> activeAlerts() throws Exception {
        Map<String, String> states = new HashMap<>(prometheus.states());
        states.values().removeIf("inactive"::equals);
        return states.keySet();
    }

    /**
     * Returns the active alerts of the heap and the disk, of which each silences the earlier ones.
     */
    private Set<String> stages() throws Exception {
        Set<String> stages = activeAlerts();
        stages.remove("TollgateClientLeaks");
        return stages;
    }

    private String state(String alert) throws Exception {
        return prometheus.states().get(alert);
    }

    /** @return what the dashboard shows of a metric; NaN if it shows nothing */
    private double panel(String metric) throws Exception {
        return prometheus.value(Dashboard.query(metric));
    }

    private double titled(String title) throws Exception {
        return prometheus.value(Dashboard.queriesOf(title).get(0));
    }

    private void set(String setting, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
        try (Admin admin = broker.admin()) {
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
                    .all()
                    .get();
        }
    }
}
