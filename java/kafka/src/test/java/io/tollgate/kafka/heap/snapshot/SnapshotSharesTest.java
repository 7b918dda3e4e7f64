package io.tollgate.kafka.heap.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.heap.BudgetProbe;
import io.tollgate.kafka.heap.HeapBudget;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.sim.FakeLog;
import io.tollgate.kafka.heap.sim.FakeMachine;
import io.tollgate.kafka.heap.sim.LogOnDisk;
import io.tollgate.kafka.heap.sim.Simulation;
import io.tollgate.kafka.log.Lines;
import java.io.IOException;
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
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The latest snapshots of all logs together hold no more than a broker without the agent can load.
 */
class SnapshotSharesTest {
    private static final long BOUND = 2 * Simulation.BUDGET_BYTES / Limits.ENTRY_BYTES;
    /**
     * The logs that load first cannot know what the snapshots of the others hold. They may add one
     * budget. A loading log also keeps a slice unpacked, which in this heap is as much again.
     */
    private static final long EXCESS_OF_CRASH = BOUND;

    private static final int LOGS = 12;

    private final Lines lines = new Lines();
    private final List<LogOnDisk> logs = new ArrayList<>();
    private final Map<LogOnDisk, Integer> producers = new HashMap<>();
    private FakeMachine machine;
    private HeapBudget budget;
    private long held;
    private long allowed = BOUND;
    private String mode = "enforce";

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

    private void start() throws IOException {
        machine = new FakeMachine();
        budget = machine.budget();
        budget.configure(Simulation.settings(Map.of("producer.id.quota.mode", mode)));
        for (LogOnDisk log : logs) {
            log.load(budget);
            assertEquals(producers.getOrDefault(log, 0), log.log.entries());
            checkBound("a load");
            tick();
        }
        allowed = Math.max(BOUND, held);
    }

    private void crash() throws IOException {
        allowed = Math.max(BOUND, held + EXCESS_OF_CRASH);
        start();
    }

    /** The guard stops before Kafka closes its logs. */
    private void stop() throws IOException {
        probe().stop();
        for (LogOnDisk log : logs) {
            log.close();
            checkBound("a close");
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

    private void roll(LogOnDisk log) throws IOException {
        log.roll();
        checkBound("a roll");
        allowed = Math.max(BOUND, held);
    }

    private void checkBound(String after) throws IOException {
        held = 0;
        for (LogOnDisk log : logs) {
            held += log.entriesInSnapshot();
        }
        assertTrue(held <= allowed, "after " + after + " the snapshots hold " + held + " of " + allowed + " entries");
    }

    /** Each of these logs rolls while it is the only one with unpacked entries. */
    private void fillSnapshots() throws IOException {
        for (LogOnDisk log : logs.subList(0, LOGS / 2)) {
            addProducers(log, Simulation.UNPACKED / 2);
            roll(log);
            probe().packer().packDownTo(0);
        }
        assertTrue(held > BOUND * 0.9, "they hold only " + held);
    }

    @Test
    void a_stop_keeps_the_bound_when_idle_logs_have_nearly_used_it_up() throws IOException {
        fillSnapshots();
        logs.subList(LOGS / 2, LOGS).forEach(log -> addProducers(log, Simulation.UNPACKED / LOGS));
        stop();
        start();
    }

    @Test
    void a_startup_after_a_crash_adds_at_most_one_budget_if_it_loads_the_busy_logs_first() throws IOException {
        fillSnapshots();
        logs.subList(LOGS / 2, LOGS).forEach(log -> addProducers(log, Simulation.UNPACKED / LOGS));
        Collections.reverse(logs);
        crash();
        assertTrue(held <= BOUND + Simulation.UNPACKED, "they hold " + held);
    }

    @ParameterizedTest
    @ValueSource(strings = {"observe", "off"})
    void a_startup_after_a_crash_keeps_the_bound_in_any_mode(String nextMode) throws IOException {
        logs.forEach(log -> addProducers(log, Simulation.UNPACKED / 2));
        machine.runFileTasks();
        mode = nextMode;
        crash();
    }

    @Test
    void many_small_logs_that_load_first_add_no_more(@TempDir Path folder) throws IOException {
        fillSnapshots();
        for (int i = 0; i < 60; i++) {
            logs.add(0, new LogOnDisk(folder, "small-" + i));
            logs.get(0).load(budget);
            addProducers(logs.get(0), 50);
        }
        crash();
        // Loads pack only an eighth above the budget.
        assertTrue(held <= BOUND + Simulation.UNPACKED * 9 / 8, "they hold " + held);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void any_order_of_rolls_stops_and_crashes_keeps_the_bound_and_all_entries(int seed) throws IOException {
        Random random = new Random(seed);
        for (int step = 0; step < 60; step++) {
            Collections.shuffle(logs, random);
            LogOnDisk log = logs.get(0);
            int dice = random.nextInt(20);
            if (dice < 8) {
                addProducers(log, random.nextInt(random.nextBoolean() ? 60 : 600));
            } else if (dice < 10) {
                log.write(0, producers.getOrDefault(log, 0));
            } else if (dice < 18) {
                roll(log);
            } else if (dice < 19) {
                stop();
                start();
            } else {
                crash();
            }
        }
        stop();
        assertTrue(producers.values().stream().mapToInt(count -> count).sum() > BOUND);
    }

    @ParameterizedTest(name = "{0} new partitions without a snapshot")
    @ValueSource(ints = {0, LOGS / 2})
    void a_partition_that_has_left_gives_its_share_back(int created) throws IOException {
        fillSnapshots();
        for (int i = 0; i < created; i++) {
            FakeLog log = new FakeLog("new-" + i);
            budget.events().opened(log.in(budget), log, () -> false);
        }
        List<LogOnDisk> leaving = logs.subList(0, LOGS / 2);
        leaving.forEach(log -> budget.events().closed(log.log.in(budget)));
        leaving.clear();
        addProducers(logs.get(0), Simulation.UNPACKED / 2);
        // Without packed entries, a log's snapshot is whole whatever the accounts say.
        probe().packer().packDownTo(0);
        roll(logs.get(0));
        assertEquals(Simulation.UNPACKED / 2, logs.get(0).entriesInSnapshot());
    }
}
