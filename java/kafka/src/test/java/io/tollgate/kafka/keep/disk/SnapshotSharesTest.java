package io.tollgate.kafka.keep.disk;

import static io.tollgate.kafka.sim.Simulation.STOCK;
import static io.tollgate.kafka.sim.Simulation.UNPACKED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Within the stock limit, Kafka's snapshots have all entries. Beyond it, a clean stop leaves no
 * more in them than a broker without the agent can load.
 */
class SnapshotSharesTest {
    private static final int LOGS = 12;

    private final Lines lines = new Lines();
    private final List<LogOnDisk> logs = new ArrayList<>();
    private final Map<LogOnDisk, Integer> producers = new HashMap<>();
    private FakeMachine machine;
    private HeapBudget budget;
    private long heapBytes = FakeMachine.HEAP_BYTES;
    private Map<String, String> settings = Map.of();

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        for (int i = 0; i < LOGS; i++) {
            logs.add(new LogOnDisk(folder, "topic-" + i));
        }
        start();
    }

    @AfterEach
    void close() {
        lines.close();
    }

    private BudgetProbe probe() {
        return new BudgetProbe(budget);
    }

    /** Starts the broker. Unless {@link #stop} has come before, it has crashed. */
    private void start() throws IOException {
        machine = new FakeMachine(heapBytes, new Random(1)::nextLong);
        budget = machine.budget();
        budget.configure(Simulation.settings(settings));
        for (LogOnDisk log : logs) {
            log.load(budget);
            assertEquals(producers.getOrDefault(log, 0), log.log.entries());
            tick();
        }
    }

    /** The guard stops before Kafka closes its logs. */
    private void stop() throws IOException {
        probe().stop();
        for (LogOnDisk log : logs) {
            log.close();
        }
    }

    private void tick() {
        machine.nowMs += Simulation.MINUTE;
        probe().tick();
    }

    private void addProducers(LogOnDisk log, int count) {
        log.write(producers.merge(log, count, Integer::sum) - count, count);
        tick();
    }

    private int allProducers() {
        return producers.values().stream().mapToInt(count -> count).sum();
    }

    private long inSnapshots() throws IOException {
        long entries = 0;
        for (LogOnDisk log : logs) {
            entries += log.entriesInSnapshot();
        }
        return entries;
    }

    /** Gives each log the same number of producers, nearly up to the stock limit, and rolls it. */
    private void fillToStockLimit() throws IOException {
        for (LogOnDisk log : logs) {
            addProducers(log, STOCK / LOGS);
            log.roll();
        }
    }

    private void assertSplitFairly() throws IOException {
        assertTrue(inSnapshots() <= UNPACKED, "the snapshots hold " + inSnapshots());
        for (LogOnDisk log : logs) {
            assertTrue(log.entriesInSnapshot() >= UNPACKED / LOGS / 2, "one holds " + log.entriesInSnapshot());
        }
    }

    @Test
    void one_entry_decides_between_a_whole_snapshot_and_a_split_one() throws IOException {
        LogOnDisk log = logs.get(0);
        addProducers(log, STOCK);
        log.roll();
        assertTrue(probe().packedEntries() > STOCK / 2);
        assertEquals(STOCK, log.entriesInSnapshot());
        assertFalse(Files.exists(log.packedFile));

        addProducers(log, 1);
        log.roll();
        assertTrue(log.entriesInSnapshot() <= UNPACKED && Files.exists(log.packedFile));
    }

    @Test
    void describe_producers_is_cut_only_beyond_the_stock_limit() {
        addProducers(logs.get(0), STOCK);
        assertEquals(Integer.MAX_VALUE, maxListed());
        addProducers(logs.get(0), 1);
        assertTrue(maxListed() < UNPACKED);
    }

    private int maxListed() {
        budget.producerLists().begin();
        return logs.get(0).log.in(budget).maxListed();
    }

    @Test
    void transactional_ids_count_against_the_stock_limit() throws IOException {
        probe().join(new GuardedBroker(machine, List::of));
        machine.transactionalIds = 10;
        addProducers(logs.get(0), STOCK);
        logs.get(0).roll();
        assertTrue(Files.exists(logs.get(0).packedFile));
    }

    @ParameterizedTest
    @CsvSource({"0.125, true", "0.13, false", "0, false"})
    void the_stock_limit_moves_down_with_the_budget(String share, boolean isSplit) throws IOException {
        addProducers(logs.get(0), STOCK / 2 + 1);
        budget.configure(Simulation.settings(Map.of("producer.id.quota.heap.share", share)));
        logs.get(0).roll();
        assertEquals(isSplit, Files.exists(logs.get(0).packedFile));
    }

    @Test
    void a_larger_budget_does_not_raise_the_stock_limit() throws IOException {
        budget.configure(Simulation.settings(Map.of("producer.id.quota.heap.share", "0.5")));
        addProducers(logs.get(0), STOCK + 1);
        logs.get(0).roll();
        assertTrue(Files.exists(logs.get(0).packedFile));
    }

    @Test
    void a_stop_beyond_the_limit_splits_the_whole_snapshots_of_quiet_logs() throws IOException {
        fillToStockLimit();
        assertEquals(allProducers(), inSnapshots());
        addProducers(logs.get(0), STOCK / LOGS);
        stop();
        assertSplitFairly();
        start();
    }

    @Test
    void a_stop_follows_the_limit_of_another_heap_in_both_directions() throws IOException {
        heapBytes *= 2;
        start();
        fillToStockLimit();
        fillToStockLimit();
        stop();
        assertEquals(allProducers(), inSnapshots());

        heapBytes /= 2;
        start();
        stop();
        assertSplitFairly();

        heapBytes *= 2;
        start();
        stop();
        assertEquals(allProducers(), inSnapshots());
    }

    @ParameterizedTest
    @ValueSource(strings = {"enforce", "observe", "off"})
    void a_crash_within_the_limit_leaves_whole_snapshots_in_any_mode(String mode) throws IOException {
        logs.forEach(log -> addProducers(log, STOCK / LOGS));
        machine.runFileTasks();
        settings = Map.of("producer.id.quota.mode", mode);
        start();
        assertEquals(allProducers(), inSnapshots());
    }

    @Test
    void a_broker_without_a_guard_judges_all_logs_by_the_state_when_its_shutdown_began() throws IOException {
        fillToStockLimit();
        fillToStockLimit();
        stop();
        budget = new FakeMachine().budget();
        for (LogOnDisk log : logs) {
            log.load(budget);
        }
        budget.stopUnguarded();
        for (LogOnDisk log : logs) {
            log.close();
        }
        assertSplitFairly();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void any_order_of_rolls_stops_and_crashes_keeps_all_entries_and_each_stop_its_promise(int seed) throws IOException {
        Random random = new Random(seed);
        while (allProducers() < STOCK * 4 / 3) {
            Collections.shuffle(logs, random);
            LogOnDisk log = logs.get(0);
            int dice = random.nextInt(20);
            if (dice < 8) {
                addProducers(log, random.nextInt(random.nextBoolean() ? 60 : 1_200));
            } else if (dice < 10) {
                log.write(0, producers.getOrDefault(log, 0));
            } else if (dice < 16) {
                log.roll();
            } else if (dice < 19) {
                stop();
                long held = inSnapshots();
                assertTrue(
                        allProducers() <= STOCK ? held == allProducers() : held <= UNPACKED,
                        "the snapshots hold " + held + " of " + allProducers());
                start();
            } else {
                start();
            }
        }
    }
}
