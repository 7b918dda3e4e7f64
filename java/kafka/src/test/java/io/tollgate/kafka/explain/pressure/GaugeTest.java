package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.state.Size;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The gauge rises evenly with pinned state, and is full when refusals begin. */
class GaugeTest extends Simulation {
    private static final Sender LEAK = Sender.of("leak", 1).withClientId("export");

    private final List<FakeLog> events = topic("events", 1);

    private long gauge() {
        return broker.jmx("HeapLimitPercent");
    }

    /** @return the gauge after each call, until a step begins */
    private List<Long> leakUntilHarm(Runnable leak) {
        List<Long> readings = new ArrayList<>();
        while (broker.jmx("HeapStep") == 0) {
            assertTrue(readings.size() < 3 * BUDGET, "no step begins");
            readings.add(gauge());
            leak.run();
            broker.advance(200);
        }
        assertEquals(100, readings.get(readings.size() - 1), 1);
        assertTrue(readings.get(readings.size() * 95 / 100) < 100, "full long before the step");
        return readings;
    }

    private void assertRisesEvenly(Runnable leak) {
        List<Long> readings = leakUntilHarm(leak);
        assertEquals(50, readings.get(readings.size() / 2), 5);
        assertEquals(
                broker.stateBytes(),
                Stream.of("UnpackedBytes", "PackedBytes", "TransactionBytes", "TransactionalIdBytes")
                        .mapToLong(broker::jmx)
                        .sum(),
                BUDGET_BYTES / 50.0);
    }

    private void assertNames(String kind, String topic) {
        assertEquals(kind, probe.diagnostics().topKind());
        assertEquals(topic, broker.text("HeapTopTopic"));
        String client = broker.text("HeapTopClient");
        assertTrue(client.matches(".*user leak( \\(100 %\\))?, at 0.0.0.1 .*"), client);
    }

    @Test
    void entries_that_move_to_disk_leave_the_gauge_low() {
        for (int producer = 0; producer < 4 * BUDGET; producer++) {
            assertTrue(broker.produce(LEAK, newProducerId(), events));
            broker.advance(200);
            // Within the stock limit, packed entries cannot move.
            assertTrue(gauge() <= 100 * STOCK / (2 * BUDGET), "gauge " + gauge());
        }
        assertTrue(broker.stored() > 3 * BUDGET);
        assertEquals(100.0 * Size.of(events.get(0)).indexBytes() / (2 * BUDGET_BYTES), gauge(), 1);
        assertNames("entries", "events");
    }

    @Test
    void a_full_disk_fills_the_gauge_until_it_has_space_again() {
        machine.freeBytes = () -> 0;
        while (broker.produce(LEAK, newProducerId(), events)) {
            assertTrue(stateInEntries() < BUDGET, "nothing is refused");
            broker.advance(200);
        }
        assertEquals(100, gauge());
        assertNames("entries", "events");

        machine.freeBytes = () -> Long.MAX_VALUE;
        idle(10 * SECOND);
        assertTrue(gauge() < 5, "gauge " + gauge());
    }

    @Test
    void open_transactions_fill_the_gauge() {
        assertRisesEvenly(() -> broker.begin(LEAK, newProducerId(), events));
        assertNames("open transactions", "events");
        assertEquals(broker.transactionBytes(), broker.jmx("TransactionBytes"));
    }

    /** Leaks verifications so that those of a quarter of an hour take a tenth of the limit. */
    private void leakVerifications(long durationMs, Runnable check) {
        double inWindow = 0.2 * BUDGET_BYTES / Limits.VERIFICATION_BYTES;
        run(durationMs, second -> {
            atRate(second, inWindow, () -> assertTrue(broker.verify(LEAK, newProducerId(), events)));
            check.run();
        });
    }

    @Test
    void idle_verifications_leave_the_gauge_low_and_bring_no_forecast() {
        leakVerifications(3 * HOUR, () -> {
            assertTrue(gauge() < 15, "gauge " + gauge());
            assertEquals(-1, broker.jmx("HeapNextStepSeconds"));
        });
        assertTrue(peakBytes > 1.8 * BUDGET_BYTES, "they should stay until refusals are near");
        assertEquals(10, gauge(), 2);
    }

    @Test
    void idle_verifications_count_in_a_mode_that_removes_none() {
        change(settings(Map.of("producer.id.quota.mode", "observe")));
        leakVerifications(2 * HOUR, () -> {});
        assertEquals(80, gauge(), 2);
    }

    @Test
    void transactional_ids_count_with_those_of_a_failover() {
        broker.addPartition(Coordinator.TOPIC, 3);
        assertRisesEvenly(() -> {
            broker.init(LEAK, newProducerId());
            broker.advance(MINUTE);
        });
        assertNames("transactional IDs", Coordinator.TOPIC);
        assertEquals(broker.transactionBytes(), broker.jmx("TransactionalIdBytes"));
        assertEquals(
                broker.transactionBytesAfterFailover() - broker.transactionBytes(), broker.jmx("HeapFailoverBytes"));
    }

    @Test
    void active_sensors_fill_the_gauge() {
        machine.sensors.bytesEach = 1_000;
        run(MINUTE, second -> atRate(second, 100 * 900, this::startWithNewClientId));
        assertEquals(2, broker.jmx("HeapStep"));
        idle(MINUTE);
        assertTrue(gauge() < 25, "idle sensors leave it at " + gauge());
    }

    private void startWithNewClientId() {
        long id = newProducerId();
        if (!broker.produce(LEAK.withClientId("export-" + id), id, events)) {
            assertEquals(100, gauge(), 7);
            assertEquals("sensors", probe.diagnostics().topKind());
        }
    }

    @Test
    void packing_alone_leaves_the_gauge_low_and_a_follower_names_no_client() {
        fill(events.get(0), 0, UNPACKED + 100);
        idle(MINUTE);
        assertTrue(broker.jmx("PackedEntries") > 0 && gauge() <= 100 * stateInEntries() / BUDGET, "gauge " + gauge());
        assertEquals("events", broker.text("HeapTopTopic"));
        assertEquals("", broker.text("HeapTopClient"));
    }

    @Test
    void the_gauge_stays_while_a_job_pauses_and_follows_the_limit() {
        machine.transactionalIds = BUDGET * 9 / 10;
        idle(2 * DAY);
        assertEquals(45, gauge());

        machine.liveBytes = FakeMachine.HEAP_BYTES * 9 / 10;
        idle(MINUTE);
        assertEquals(90, gauge(), "a full heap halves the limit");

        change(settings(Map.of("producer.id.quota.heap.share", "0")));
        assertEquals(0, gauge() + broker.jmx("TransactionalIdBytes"));
        assertEquals("", probe.diagnostics().fix());
    }
}
