package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeDisk;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The gauge and the forecast follow a leak that fills a disk, and no disk that is merely full. */
class DiskGaugeTest extends Simulation {
    private static final Sender LEAK = Sender.of("leak", 1);
    private static final String EXPECTS = "Tollgate expects";
    private static final long STEP_MS = 10 * MINUTE;
    /** What the agent leaves free on each disk. */
    private static final long HEADROOM_BYTES = 1 << 20;
    /** The entries that fill the small disk. It needs three times their size. */
    private static final int CAPACITY = 10 * BUDGET;

    private final FakeLog healthy = log("healthy");
    private final FakeDisk small = broker.addDisk();
    private final FakeLog leaked = broker.addPartition("leaked", 1, small).get(0);

    private record Reading(long atMs, long percent, long seconds) {}

    DiskGaugeTest() {
        long size = HEADROOM_BYTES + 3L * CAPACITY * FakeLog.PACKED_BYTES;
        small.freeBytes = () -> size - leaked.producers().store().fileBytes();
    }

    private long gauge() {
        return broker.jmx("HeapLimitPercent");
    }

    /** Leaks at a pace that would fill the disk in {@code fillMs}, until the store is blocked. */
    private List<Reading> leak(long fillMs, long expirationMs, long maxMs) {
        change(settings(Map.of("producer.id.expiration.ms", "" + expirationMs)));
        leaked.expirationMs = expirationMs;
        List<Reading> readings = new ArrayList<>();
        while (machine.nowMs < maxMs && broker.jmx("StoreBlocked") == 0) {
            for (long n = 0; n < CAPACITY * STEP_MS / fillMs; n++) {
                broker.produce(LEAK, newProducerId(), List.of(leaked));
            }
            broker.expire();
            broker.advance(STEP_MS);
            readings.add(new Reading(machine.nowMs, gauge(), broker.jmx("DiskNextStepSeconds")));
        }
        return readings;
    }

    @Test
    void the_gauge_rises_evenly_until_the_disk_is_blocked() {
        List<Reading> readings = leak(12 * HOUR, DAY, DAY);
        assertEquals(1, broker.jmx("StoreBlocked"));
        assertEquals(55, readings.get(readings.size() / 2).percent, 5);
        assertEquals(100, readings.get(readings.size() - 2).percent, 4);
        assertEquals(List.of(100L, 100L), List.of(gauge(), broker.jmx("DiskLimitPercent")));

        Reading threeQuarters = readings.get(readings.size() * 3 / 4);
        assertEquals(machine.nowMs - threeQuarters.atMs, threeQuarters.seconds * SECOND, 1.0 * HOUR);
    }

    @Test
    void a_slow_leak_is_announced_days_ahead_with_its_disk_and_its_client() {
        List<Reading> readings = leak(7 * DAY, 14 * DAY, 6 * DAY);
        assertEquals(broker.jmx("HeapNextStepSeconds"), broker.jmx("DiskNextStepSeconds"));
        assertTrue(broker.status().toString().contains("Free space in " + leaked.disk()), broker.status()::toString);
        leak(7 * DAY, 14 * DAY, 10 * DAY);
        assertEquals(1, broker.jmx("StoreBlocked"));

        Reading first =
                readings.stream().filter(it -> it.seconds >= 0).findFirst().orElseThrow();
        long leftMs = machine.nowMs - first.atMs;
        assertTrue(leftMs > 3 * DAY, first + " comes late");
        assertEquals(leftMs, first.seconds * SECOND, leftMs / 4.0);
        String line = lines(EXPECTS).get(0);
        for (String part : List.of("its disk limit", "in about 7", "user leak", "Free space in " + leaked.disk())) {
            assertTrue(line.contains(part), part + " is not in: " + line);
        }
    }

    @Test
    void a_leak_that_levels_off_with_room_to_spare_has_no_forecast() {
        List<Reading> readings = leak(3 * DAY, DAY, 5 * DAY);
        assertTrue(gauge() > 30, "gauge " + gauge());
        assertEquals(
                List.of(),
                readings.stream()
                        .filter(it -> it.seconds >= 0 || it.percent > 66)
                        .toList());
        assertEquals(List.of(), lines(EXPECTS));
    }

    @Test
    void the_gauge_is_the_higher_of_the_heap_and_the_fullest_disk() {
        fill(healthy, 0, CAPACITY);
        fill(leaked, 0, CAPACITY / 2);
        idle(MINUTE);
        long ofDisk = broker.jmx("DiskLimitPercent");
        assertEquals(54, ofDisk, 5);
        assertEquals(ofDisk, gauge());

        machine.transactionalIds = 3 * BUDGET / 2;
        idle(2 * MINUTE);
        assertTrue(gauge() >= 75 && broker.jmx("DiskLimitPercent") < 60, "gauge " + gauge());
        assertEquals("transactional IDs", probe.diagnostics().topKind());
    }

    @Test
    void a_disk_whose_writes_fail_is_at_its_limit_whatever_space_it_has() {
        small.setFailing(true);
        fill(leaked, 0, BUDGET);
        idle(MINUTE);
        assertEquals(List.of(100L, 100L), List.of(gauge(), broker.jmx("DiskLimitPercent")));
    }

    @Test
    void a_full_disk_raises_nothing_within_the_stock_limit() {
        small.freeBytes = () -> 0;
        change(settings(Map.of("producer.id.expiration.ms", "" + 14 * DAY)));
        run(4 * DAY, HOUR, hour -> {
            fill(leaked, leaked.added, STOCK / 100);
            assertEquals(0, broker.jmx("DiskLimitPercent"));
            assertEquals(-1, broker.jmx("HeapNextStepSeconds"));
        });
        assertTrue(broker.jmx("PackedEntries") > 0 && gauge() < 40, "gauge " + gauge());
        assertFalse(probe.diagnostics().fix().contains("Free space"));
    }

    @Test
    void a_full_disk_without_packed_entries_raises_nothing() {
        small.freeBytes = () -> 0;
        fill(healthy, 0, 2 * BUDGET);
        idle(MINUTE);
        assertEquals(0, broker.jmx("DiskLimitPercent"));
    }

    @Test
    void one_metric_has_the_stores_the_packed_files_and_the_snapshots_beside_them() throws IOException {
        fill(healthy, 0, 2 * BUDGET);
        fill(leaked, 0, 2 * BUDGET);
        Files.write(healthy.directory.resolve("00000000000000000001.snapshot"), new byte[1]);
        Files.write(leaked.directory.resolve("00000000000000000001.snapshot"), new byte[20]);
        Files.write(leaked.directory.resolve("00000000000000000001.tollgate"), new byte[300]);
        logs.forEach(log -> log.in(budget).folder().measure());
        idle(MINUTE);
        assertTrue(healthy.stored() > 0 && leaked.stored() > 0);
        assertEquals(broker.jmx("StoreBytes") + 320, broker.jmx("DiskBytes"));
    }
}
