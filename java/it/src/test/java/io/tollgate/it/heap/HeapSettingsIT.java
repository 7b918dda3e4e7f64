package io.tollgate.it.heap;

import static io.tollgate.it.heap.Heap.FLOODED;
import static io.tollgate.it.heap.Heap.PARTITIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.BatchSender;
import java.math.BigDecimal;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The heap's budget beside the mode and a quota, and its settings changed while the broker runs.
 */
@Ci
class HeapSettingsIT {
    private static final long HEAP_BYTES = 128 << 20;
    /** A budget for 150 entries, or about 12,000 packed ones. */
    private static final double SHARE = 0.0005;

    private static final int WINDOW_S = 2;

    private static BrokerProcess broker;
    private static Heap heap;

    @BeforeAll
    static void start() throws Exception {
        broker = Guarded.broker("heap-settings")
                .heapMb(128)
                .users("limited")
                .property(Heap.SHARE, BigDecimal.valueOf(SHARE).toPlainString())
                .property(Guarded.WINDOW, Integer.toString(WINDOW_S))
                .property(Guarded.MAX_THROTTLE, "100")
                // Kafka keeps the state of a deleted topic until it deletes its files.
                .property("log.initial.task.delay.ms", "0")
                .property("log.segment.delete.delay.ms", "100")
                .start();
        heap = new Heap(broker);
    }

    @AfterAll
    static void end() {
        broker.close();
    }

    @BeforeEach
    void createTopic() throws Exception {
        broker.createTopic(FLOODED, PARTITIONS);
    }

    @AfterEach
    void the_state_of_a_deleted_topic_leaves_the_count() throws Exception {
        assertTrue(heap.get("HeapUsedBytes") > 0);
        try (Admin admin = broker.admin()) {
            admin.deleteTopics(admin.listTopics().names().get()).all().get();
        }
        Eventually.assertEquals(0L, () -> heap.get("HeapUsedBytes"));
        Eventually.assertEquals(0L, () -> heap.get("StoreBytes"));
        assertEquals(0, heap.get("HeapRefusals"));
        assertEquals(0, heap.get("Forgotten"));
        assertEquals(0, heap.get("Faults"));
    }

    @Test
    void mode_observe_changes_nothing_and_says_what_enforce_then_does() throws Exception {
        int producers = heap.entriesToFill(3) / PARTITIONS;
        Guarded.setMode(broker, "observe");
        try (BatchSender flood = heap.connect(2)) {
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, 100_000, producers));
            heap.assertLine(
                    "Tollgate in mode observe would pack producers: ", "topic flooded", "user admin", "mode = pack");
            assertEquals(0, heap.get("PackedEntries"));
            assertEquals(producers * PARTITIONS, broker.producerIdCount());
        } finally {
            Guarded.setMode(broker, "enforce");
        }
        heap.awaitStore();
        heap.assertLine("Tollgate moves producers to disk: ", "topic flooded");
        try (BatchSender flood = heap.connect(2)) {
            heap.assertRecognised(flood, 100_000, producers);
        }
    }

    @Test
    void a_share_of_0_is_off_and_each_new_setting_acts_at_once() throws Exception {
        int producers = heap.entriesToFill(2.4) / PARTITIONS;
        int entries = producers * PARTITIONS;
        heap.set(Heap.SHARE, 0);
        heap.assertLine("Tollgate's heap budget is now ", "off");
        try (BatchSender flood = heap.connect(3)) {
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, 200_000, producers));
        }
        assertEquals(0, heap.get("HeapBudgetBytes"));
        assertEquals(entries, broker.producerIdCount());
        assertEquals(0, heap.get("PackedEntries"));

        heap.set(Heap.SHARE, 0.25);
        Eventually.assertEquals((long) entries * Heap.ENTRY_BYTES, () -> heap.get("HeapUsedBytes"));
        assertEquals(0, heap.get("PackedEntries"), "below the budget");

        // In so small a heap, the log cleaner's buffer moves the thresholds.
        heap.set("log.cleaner.dedupe.buffer.size", 4 << 20);
        heap.set("log.cleaner.dedupe.buffer.size", null);

        // Even packed, what came meanwhile is over this budget.
        heap.set(Heap.SHARE, 2 * SHARE);
        assertEquals((long) (2 * SHARE * HEAP_BYTES), heap.get("HeapBudgetBytes"));
        heap.awaitStore();
        assertEquals(entries, broker.producerIdCount());

        heap.set(Heap.SHARE, 0);
        try (BatchSender flood = heap.connect(3)) {
            heap.assertRecognised(flood, 200_000, producers);
        }

        heap.set(Heap.SHARE, null);
        assertEquals((long) (SHARE * HEAP_BYTES), heap.get("HeapBudgetBytes"));
        heap.awaitStore();
        assertEquals(entries, broker.producerIdCount());
    }

    @Test
    void a_producer_on_disk_comes_back_over_a_used_up_quota_and_is_not_charged() throws Exception {
        long returning = 300_000;
        broker.createTopic("other", 1);
        new QuotaAdmin(broker).set(QuotaAdmin.user("limited"), 1);
        Eventually.assertEquals(1L, () -> heap.get("OwnQuotas"));
        try (BatchSender limited = heap.connect("limited", 4);
                BatchSender flood = heap.connect(5)) {
            assertEquals(Errors.NONE, limited.send(FLOODED, returning, 0).error());
            assertEquals(0, flood.flood(FLOODED, PARTITIONS, 310_000, heap.entriesToFill(2) / PARTITIONS));
            heap.awaitStore();
            // The quota has to forget it. These requests also keep the user from being idle.
            for (int i = 1; i <= 2 * WINDOW_S; i++) {
                Thread.sleep(1_000);
                limited.send("other", returning + i, 0);
            }
            long throttled = heap.get("Throttled");
            assertFalse(limited.send("other", returning - 1, 0).passed(), "the quota has a token");
            assertEquals(throttled + 1, heap.get("Throttled"));
            long admitted = heap.get("Admitted");
            long known = heap.get("Known");

            assertEquals(Errors.NONE, limited.send(FLOODED, returning, 1).error());

            assertEquals(known, heap.get("Known"), "the quota still knew it");
            assertEquals(List.of(admitted, throttled + 1), List.of(heap.get("Admitted"), heap.get("Throttled")));
        }
    }
}
