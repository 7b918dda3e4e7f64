package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Status;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import io.tollgate.it.memory.IncidentPage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Takes a real broker through packing and the steps after it, and watches a real Prometheus and the
 * command status.
 */
@NeedsTools
@Ci
class HeapAlertsIT {
    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";
    private static final String SMALL_SHARE = "0.0002";
    private static final String TOPIC = "flooded";
    private static final int HEAP_MB = 512;
    private static final double HEAP_BYTES = HEAP_MB << 20;
    private static final int PARTITIONS = 20;
    /** The budget has 244 unpacked entries, which are 12 producer IDs in all partitions. */
    private static final int BUDGET_IDS = 12;
    /** Far more than two budgets of packed entries. */
    private static final int MOST_IDS = 10_000;

    private final List<Long> newIdNanos = new ArrayList<>();
    private BrokerProcess broker;
    private PrometheusServer prometheus;
    private long pid = 1_000_000;

    @Test
    void each_step_shows_in_its_alert_and_in_the_dashboard(@TempDir Path temp) throws Exception {
        Exporter exporter = new Exporter();
        try (BrokerProcess started = BrokerProcess.builder("heap-alerts")
                        .heapMb(HEAP_MB)
                        // In WatchIT, the two agents have the other order.
                        .jvmArgument(exporter.jvmArgument())
                        .jvmArgument("-javaagent:" + BuildTree.agentJar())
                        .property(SHARE, SMALL_SHARE)
                        .property(MIN_IDLE, "2000")
                        .property(Guarded.MAX_THROTTLE, "100")
                        .start();
                PrometheusServer server = new PrometheusServer(temp, exporter.port)) {
            broker = started;
            prometheus = server;
            broker.createTopic(TOPIC, PARTITIONS);
            withoutBudget();
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                raw.setClientId("leak\033[2J\u009b\n");
                addTransactionalIds(raw);
                pack(raw);
                forgetIdle(raw);
                refuse(raw);
                forgetActive();
                endTheRefusals(raw, temp, exporter);
            }
            assertFalse(broker.log().contains("ERROR"), broker.log());
            stopAnswering();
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
            assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, newId()).error());
            return titled("Requests refused") + titled("Requests refused for the heap");
        });
        assertEquals(
                0.0,
                prometheus.value(
                        Dashboard.queriesOf("Produce requests by decision").get(3)));
        assertTrue(Guarded.total(broker, "HeapRefusals") > counted, "mode enforce would have refused nobody");
        Eventually.assertEquals("inactive", () -> state("TollgateRefusesNewProducers"));
        assertStatus(1, "would ", "could now write a duplicate");
    }

    private void stopAnswering() throws Exception {
        broker.kill();
        Eventually.assertEquals(1.0, () -> titled("Nodes without metrics"));
        Eventually.assertEquals("pending", () -> state("TollgateNoMetrics"));
        assertEquals(
                1.0, prometheus.value(Dashboard.queriesOf("Requests refused").get(2)));
        assertEquals(100.0, titled("Limit used"));
        assertEquals(3.0, titled("Effect on producers"));
        assertEquals("firing", state("TollgateForgetsActiveProducers"));
    }

    /** Kafka's count of producer IDs does not show these. */
    private void addTransactionalIds(RawProducer raw) throws Exception {
        for (int i = 0; i < 10; i++) {
            newIdNanos.add(System.nanoTime());
            TransactionalIds.await(raw, i + "x".repeat(1_000));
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
            assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, newId()).error());
        }
        Eventually.assertEquals("pending", () -> state("TollgatePacksProducers"));
        assertPanelShows("tollgate_packed_entries", "PackedEntries");
        assertPanelShows("tollgate_packed_bytes", "PackedBytes");
        assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, first).error());
        Eventually.assertAbove(0, () -> panel("rate(tollgate_unpacked_entries_total"));
        assertEquals(0.0, panel("tollgate_heap_step_taken"));
        assertEquals("inactive", state("TollgateForgetsIdleProducers"));
        assertEquals("inactive", state("TollgateNearLimit"));
        assertFirstRow(0);
        assertStatus(0, "keeps producers packed");
    }

    private void forgetIdle(RawProducer raw) throws Exception {
        long overBudget = Guarded.total(broker, "HeapBudgetBytes") * 5 / 4;
        for (int i = 0;
                Guarded.total(broker, "PackedBytes") < overBudget && Guarded.total(broker, "Forgotten") == 0;
                i++) {
            assertTrue(i < MOST_IDS, "the packed state does not fill the budget");
            assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, newId()).error());
        }
        Eventually.assertEquals(1L, () -> Guarded.total(broker, "HeapStep"));
        // From here on nothing is idle, and no step ends while the test looks at it.
        set(MIN_IDLE, "3600000");
        Eventually.assertEquals("firing", () -> state("TollgateForgetsIdleProducers"));
        double idleS = panel(Dashboard.IDLE_TIME);
        assertTrue(idleS >= 2, "entries were forgotten after " + idleS + " s");
        assertEquals(Guarded.total(broker, "ForgottenIdleSeconds"), idleS, 60, "the unit");
        assertEquals("inactive", state("TollgateRefusesNewProducers"));
        Eventually.assertEquals("firing", () -> state("TollgateNearLimit"));
        assertFirstRow(1);
    }

    private void refuse(RawProducer raw) throws Exception {
        for (int i = 0; raw.send(TOPIC, PARTITIONS, newId()).error() == Errors.NONE; i++) {
            assertTrue(i < MOST_IDS, "nobody is refused");
        }
        Eventually.assertEquals("firing", () -> state("TollgateRefusesNewProducers"));
        Eventually.assertAbove(0, () -> panel("tollgate_packed_bytes") - panel("tollgate_heap_budget_bytes"));
        assertTrue(panel("tollgate_heap_used_bytes") >= panel("tollgate_heap_budget_bytes"));
        assertEquals("inactive", state("TollgateForgetsActiveProducers"));
        assertEquals("inactive", state("TollgateHeapUnprotected"));
        assertFirstRow(2);
        Eventually.assertEquals(0.0, () -> panel(Dashboard.FORECAST));
        Eventually.assertThat("the flood's pace", () -> titled("New producer IDs per hour by user"), this::isPace);
        assertStatus(
                2,
                "100 %",
                "refuses new producers",
                TOPIC,
                "127.0.0.1 client.id \"leak",
                System.getProperty("tollgate.version"),
                (String) broker.attribute(Guarded.TOTALS, "HeapFix"));
    }

    /** A much smaller budget leaves no other way. */
    private void forgetActive() throws Exception {
        set(SHARE, "0.00004");
        Eventually.assertEquals("firing", () -> state("TollgateForgetsActiveProducers"));
        Eventually.assertEquals(3.0, () -> panel("tollgate_heap_step_taken"));
        assertFirstRow(3);
        assertStatus(2, "forgets active producers");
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
            case "Effect on producers" -> shown == step;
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

    private long newId() {
        newIdNanos.add(System.nanoTime());
        return pid++;
    }

    private void assertStatus(int exitStatus, String... parts) throws Exception {
        Status status = Status.of(List.of(broker));
        assertEquals(exitStatus, status.exitStatus(), status.output());
        assertTrue(status.output().matches("([ -~]+\n){3,7}"), status.output());
        for (String part : parts) {
            assertTrue(status.output().contains(part), part + " is not in:\n" + status.output());
        }
    }

    private void assertPanelShows(String metric, String attribute) throws Exception {
        Eventually.assertThat(
                "the same positive number in the panel and in JMX",
                () -> List.of(panel(metric), (double) Guarded.total(broker, attribute)),
                both -> both.get(0) > 0 && both.get(0).equals(both.get(1)));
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
