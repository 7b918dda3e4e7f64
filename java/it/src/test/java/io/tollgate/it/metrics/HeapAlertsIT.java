package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tollgate.it.Ci;
import io.tollgate.it.NeedsTools;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes a real broker through packing and the steps after it, and watches a real Prometheus. */
@NeedsTools
@Ci
class HeapAlertsIT {
    private static final String SHARE = "producer.id.quota.heap.share";
    private static final String MIN_IDLE = "producer.id.quota.min.idle.ms";
    private static final String TOPIC = "flooded";
    private static final int PARTITIONS = 20;
    /** The budget has 244 unpacked entries, which are 12 producer IDs in all partitions. */
    private static final int BUDGET_IDS = 12;
    /** Far more than two budgets of packed entries. */
    private static final int MOST_IDS = 10_000;

    private BrokerProcess broker;
    private PrometheusServer prometheus;
    private long pid = 1_000_000;

    @Test
    void each_step_shows_in_its_alert_and_in_the_dashboard(@TempDir Path temp) throws Exception {
        Exporter exporter = new Exporter();
        try (BrokerProcess started = Guarded.broker("heap-alerts")
                        .heapMb(512)
                        .jvmArgument(exporter.jvmArgument())
                        .property(SHARE, "0.0002")
                        .property(MIN_IDLE, "2000")
                        .property(Guarded.MAX_THROTTLE, "100")
                        .start();
                PrometheusServer server = new PrometheusServer(temp, exporter.port)) {
            broker = started;
            prometheus = server;
            broker.createTopic(TOPIC, PARTITIONS);
            Eventually.assertEquals("inactive", () -> state("TollgateHeapUnprotected"));
            Eventually.assertAbove(0, () -> panel("tollgate_heap_budget_bytes"));
            try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
                pack(raw);
                forgetIdle(raw);
                refuse(raw);
            }
            forgetActive();
            set(SHARE, "0");
            Eventually.assertEquals("pending", () -> state("TollgateHeapUnprotected"));
        }
    }

    private void pack(RawProducer raw) throws Exception {
        long first = pid;
        assertEquals("inactive", state("TollgatePacksProducers"));
        for (int i = 0; i < 5 * BUDGET_IDS; i++) {
            assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, pid++).error());
        }
        Eventually.assertEquals("pending", () -> state("TollgatePacksProducers"));
        assertPanelShows("tollgate_packed_entries", "PackedEntries");
        assertPanelShows("tollgate_packed_bytes", "PackedBytes");
        assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, first).error());
        Eventually.assertAbove(0, () -> panel("rate(tollgate_unpacked_entries_total"));
        assertEquals(0.0, panel("tollgate_heap_step"));
        assertEquals("inactive", state("TollgateForgetsIdleProducers"));
    }

    private void forgetIdle(RawProducer raw) throws Exception {
        long overBudget = Guarded.total(broker, "HeapBudgetBytes") * 5 / 4;
        for (int i = 0;
                Guarded.total(broker, "PackedBytes") < overBudget && Guarded.total(broker, "Forgotten") == 0;
                i++) {
            assertTrue(i < MOST_IDS, "the packed state does not fill the budget");
            assertEquals(Errors.NONE, raw.send(TOPIC, PARTITIONS, pid++).error());
        }
        Eventually.assertEquals("firing", () -> state("TollgateForgetsIdleProducers"));
        double idleS = panel(Dashboard.IDLE_TIME);
        assertTrue(idleS >= 2, "entries were forgotten after " + idleS + " s");
        assertEquals(Guarded.total(broker, "ForgottenIdleSeconds"), idleS, 60, "the unit");
        assertEquals("inactive", state("TollgateRefusesNewProducers"));
    }

    private void refuse(RawProducer raw) throws Exception {
        set(MIN_IDLE, "3600000");
        for (int i = 0; raw.send(TOPIC, PARTITIONS, pid++).error() == Errors.NONE; i++) {
            assertTrue(i < MOST_IDS, "nobody is refused");
        }
        Eventually.assertEquals("firing", () -> state("TollgateRefusesNewProducers"));
        Eventually.assertAbove(0, () -> panel("tollgate_packed_bytes") - panel("tollgate_heap_budget_bytes"));
        assertTrue(panel("tollgate_heap_used_bytes") >= panel("tollgate_heap_budget_bytes"));
        assertEquals("inactive", state("TollgateForgetsActiveProducers"));
        assertEquals("inactive", state("TollgateHeapUnprotected"));
    }

    /** A much smaller budget leaves no other way. */
    private void forgetActive() throws Exception {
        set(SHARE, "0.00004");
        Eventually.assertEquals("firing", () -> state("TollgateForgetsActiveProducers"));
        Eventually.assertEquals(3.0, () -> panel("tollgate_heap_step"));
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
        JsonNode series = prometheus.query(Dashboard.query(metric));
        return series == null || series.isEmpty()
                ? Double.NaN
                : series.at("/0/value/1").asDouble();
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
