package io.tollgate.kafka.explain.removal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.SimulatedBroker;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a startup without the agent forgets, and what JMX has said of that before. */
class RemovalEstimateTest extends Simulation {
    private final Map<FakeLog, Map<Long, Long>> usedMs = new HashMap<>();

    @TempDir
    private Path folder;

    private FakeLog onDisk(String topic) throws IOException {
        FakeLog log = log(topic);
        log.directory = Files.createDirectory(folder.resolve(topic));
        usedMs.put(log, new HashMap<>());
        return log;
    }

    private void use(FakeLog log, long producerId, boolean isTransactional) {
        usedMs.get(log).put(producerId, machine.nowMs);
        if (isTransactional) {
            commit(log, producerId);
        } else {
            write(log, producerId);
        }
    }

    /** @return null if Kafka writes it, with all entries */
    private SplitSnapshot snapshot(FakeLog log) throws IOException {
        Path file = log.directory.resolve("%020d.snapshot".formatted(log.endOffset));
        synchronized (log) {
            return budget.snapshots().write(log.in(budget), file, true) ? SplitSnapshot.open(file) : null;
        }
    }

    /** @return the idle time of the youngest producer that Kafka's own snapshots lack */
    private long stop() throws IOException {
        probe.stop();
        long minMs = Long.MAX_VALUE;
        for (FakeLog log : logs) {
            budget.events().closed(log.in(budget));
            SplitSnapshot snapshot = snapshot(log);
            if (snapshot != null) {
                Consumer<PackedEntry> kept = entry -> usedMs.get(log).remove(entry.producerId());
                snapshot.readSnapshot(0, block -> block.entries().forEach(kept), kept);
                for (long timeMs : usedMs.get(log).values()) {
                    minMs = Math.min(minMs, machine.nowMs - timeMs);
                }
            }
        }
        return minMs;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void no_forgotten_producer_is_younger_than_the_estimate_and_the_estimate_is_of_use(int seed) throws IOException {
        Random random = new Random(seed);
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            onDisk("topic-" + i);
        }
        int transactionalPercent = List.of(0, 50, 1, 100).get(seed % 4);
        double rate = random.nextInt(110, 300);
        // The oldest producers take the broker beyond the stock limit.
        for (int i = 0; i < STOCK / 2; i++) {
            use(logs.get(i % logs.size()), newProducerId(), random.nextInt(100) < transactionalPercent);
        }
        run(
                8 * HOUR,
                second -> atRate(second, rate, () -> {
                    FakeLog log = logs.get(random.nextInt(logs.size()));
                    use(log, newProducerId(), random.nextInt(100) < transactionalPercent);
                }));
        long saidMs = probe.removal().idleMs();
        long trueMs = stop();
        assertTrue(saidMs <= trueMs && saidMs >= trueMs / 5, "said " + saidMs + " for " + trueMs);
    }

    @Test
    void idle_transactional_entries_displace_no_active_producer_however_old_its_timestamps() throws IOException {
        FakeLog log = onDisk("orders");
        for (int i = 0; i < STOCK; i++) {
            use(log, newProducerId(), true);
        }
        idle(HOUR);
        for (int i = 0; i < 100; i++) {
            long producerId = newProducerId();
            usedMs.get(log).put(producerId, machine.nowMs);
            synchronized (log) {
                log.append(producerId, machine.wallMs() - 2 * HOUR);
                budget.events().added(log.in(budget), producerId);
            }
        }
        assertEquals(HOUR, stop(), MINUTE);
    }

    @Test
    void an_idle_flood_displaces_no_transactional_producer_however_new_its_timestamps() throws IOException {
        FakeLog log = onDisk("orders");
        for (int i = 0; i < STOCK; i++) {
            long producerId = newProducerId();
            usedMs.get(log).put(producerId, machine.nowMs);
            synchronized (log) {
                log.append(producerId, machine.wallMs() + DAY);
                budget.events().added(log.in(budget), producerId);
            }
        }
        idle(HOUR);
        for (int i = 0; i < 100; i++) {
            use(log, newProducerId(), true);
        }
        assertEquals(HOUR, stop(), MINUTE);
    }

    @Test
    void the_estimate_says_at_once_when_the_stock_limit_is_exceeded() throws IOException {
        FakeLog log = onDisk("flooded");
        idle(HOUR);
        assertEquals(RemovalEstimate.FORGETS_NOBODY, probe.removal().idleMs());
        fill(log, 0, STOCK);
        idle(HOUR);
        assertTrue(probe.packedEntries() > STOCK / 2);
        assertEquals(RemovalEstimate.FORGETS_NOBODY, probe.removal().idleMs());
        fill(log, STOCK, 1);
        assertEquals(0, probe.removal().idleMs());
    }

    @Test
    void the_estimate_promises_nothing_while_a_flood_is_being_loaded() {
        FakeLog loading = new FakeLog("flooded");
        for (int id = 0; id < BUDGET; id++) {
            loading.append(id, machine.wallMs());
            budget.events().added(loading.in(budget), id);
        }
        idle(2 * MINUTE);
        assertEquals(0, probe.removal().idleMs());
    }

    @Test
    void a_snapshot_that_was_split_in_a_flood_is_made_whole_at_the_stop() throws IOException {
        FakeLog flooded = onDisk("flooded");
        fill(flooded, 0, STOCK);
        FakeLog quiet = onDisk("quiet");
        fill(quiet, 0, UNPACKED);
        SplitSnapshot split = snapshot(quiet);
        assertTrue(split.isSplit());

        flooded.clear();
        idle(2 * MINUTE);
        assertEquals(RemovalEstimate.FORGETS_NOBODY, probe.removal().idleMs());
        probe.stop();
        budget.snapshots().closing(quiet.in(budget));
        SplitSnapshot last = SplitSnapshot.open(quiet.directory.resolve("%020d.snapshot".formatted(UNPACKED)));
        assertFalse(last.isSplit());
        assertEquals(UNPACKED, last.entriesInSnapshot());
    }

    /** Such a partition gets a new estimate only after several samples of its end offset. */
    @Test
    void the_estimate_does_not_grow_while_a_steady_flood_fills_a_large_partition() throws IOException {
        int perSample = 10_000;
        long sampleMs = probe.planner().policy().sampleIntervalMs();
        broker.close();
        SimulatedBroker large = new SimulatedBroker(
                new FakeMachine(128 << 20, () -> 1), settings(Map.of("producer.id.quota.heap.share", "0.05")));
        FakeLog log = large.addPartition("flooded", 1).get(0);
        log.directory = Files.createDirectory(folder.resolve("flooded"));
        long maxSaidMs = 0;
        for (int sample = 0; sample < 20; sample++) {
            for (int i = 0; i < perSample; i++) {
                large.append(log, large.newProducerId());
            }
            large.advance(sampleMs);
            maxSaidMs = Math.max(maxSaidMs, large.probe().removal().idleMs());
        }
        large.probe().stop();
        Path file = log.directory.resolve("%020d.snapshot".formatted(log.endOffset));
        large.budget.events().closed(log.in(large.budget));
        large.budget.snapshots().write(log.in(large.budget), file, false);
        large.close();
        long trueMs = sampleMs * (1 + SplitSnapshot.open(file).entriesInSnapshot() / perSample);
        assertTrue(maxSaidMs <= trueMs && maxSaidMs >= trueMs / 5, "said " + maxSaidMs + " for " + trueMs);
    }

    @Test
    void a_full_disk_at_shutdown_leaves_the_latest_snapshot_and_the_log_says_so() throws IOException {
        FakeLog log = onDisk("quiet");
        fill(log, 0, STOCK);
        SplitSnapshot whole = snapshot(log);
        fill(onDisk("flooded"), 0, STOCK);

        machine.freeBytes = () -> 0;
        probe.stop();
        budget.snapshots().closing(log.in(budget));
        assertTrue(whole.isSameAs(log.in(budget).folder().snapshotAt(STOCK)));
        assertEquals(
                1,
                lines("Tollgate cannot put more producers into the latest snapshot")
                        .size());
    }
}
