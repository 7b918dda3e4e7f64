package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.broker.IdSelfTest;
import io.tollgate.kafka.broker.KafkaStateManager;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.ids.IdForm;
import io.tollgate.kafka.store.ids.IdMap;
import io.tollgate.kafka.store.ids.IdTotals;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker's disks say whether it depends on the agent, however it has stopped. */
class DependenceTest {
    private static final int STOCK = (int) (FakeMachine.HEAP_BYTES / ObjectSizes.HERE.smallEntry());
    private static final Needs ENTRIES = new Needs(true, 0);

    /** These need one step of heap. */
    private static final IdTotals MANY_IDS = new IdTotals(0, 0, 2L * STOCK, 0, 0);

    private static final Needs IDS = new Needs(false, 16 << 20);

    private static final int VALUES_OF_AN_ID = 11;

    private final Lines lines = new Lines();
    private Path disk;
    private LogOnDisk log;
    private FakeMachine machine;
    private HeapBudget budget;
    private BudgetProbe probe;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        disk = folder;
        log = new LogOnDisk(disk, Coordinator.TOPIC);
        start(FakeMachine.HEAP_BYTES);
    }

    @AfterEach
    void close() {
        lines.close();
    }

    private void start(long heapBytes) throws IOException {
        machine = new FakeMachine(heapBytes, new Random(1)::nextLong);
        budget = machine.budget();
        probe = new BudgetProbe(budget);
        probe.join(new GuardedBroker(machine, List::of));
        budget.configure(Simulation.settings(Map.of()));
        log.load(budget);
    }

    private Needs afterTick() {
        probe.tick();
        machine.runFileTasks();
        return Needs.read(disk);
    }

    /** Lets time pass, in which the coordinator has these IDs in so many partitions. */
    private Needs afterWindows(int windows, IdTotals ids, int partitions) {
        probe.usage().setIds(ids, partitions);
        for (int step = 0; step <= 10 * windows; step++) {
            budget.dependence().update();
            machine.nowMs += Jvm.WINDOW_MS / 10;
        }
        machine.runFileTasks();
        return Needs.read(disk);
    }

    @Test
    void the_stock_limit_decides_about_the_entries() {
        log.write(0, STOCK);
        assertEquals(Needs.NONE, afterTick());
        log.write(STOCK, 1);
        assertEquals(ENTRIES, afterTick());

        synchronized (log.log) {
            log.log.clear();
            budget.events().truncated(log.log.in(budget), 0);
        }
        afterTick();
        assertFalse(Files.exists(disk.resolve(Needs.FILE)));
    }

    @Test
    void a_broker_that_starts_or_does_not_count_keeps_the_file() throws IOException {
        log.write(0, STOCK + 1);
        afterTick();
        start(2 * FakeMachine.HEAP_BYTES);
        machine.isStarting = true;
        assertEquals(ENTRIES, afterTick());

        machine.isStarting = false;
        budget.configure(Simulation.settings(Map.of(Setting.MODE.key, "off")));
        assertEquals(ENTRIES, afterTick());
        budget.configure(Simulation.settings(Map.of()));
        assertEquals(Needs.NONE, afterTick());
    }

    @Test
    void a_coordinator_keeps_its_need_while_its_partitions_leave_and_return() throws IOException {
        assertEquals(IDS, afterWindows(0, MANY_IDS, 2));
        assertEquals(IDS, afterWindows(3, MANY_IDS, 2));
        assertEquals(IDS, afterWindows(0, IdTotals.NONE, 1));
        assertEquals(IDS, afterWindows(3, IdTotals.NONE, 0));

        start(FakeMachine.HEAP_BYTES);
        assertEquals(IDS, afterWindows(3, IdTotals.NONE, 0));
        assertEquals(IDS, afterWindows(0, IdTotals.NONE, 1), "while it loads");
    }

    /** Stands for Kafka's {@code TransactionStateManager} while it loads its first partition. */
    private record LoadingManager(
            ReadWriteLock stateLock, Map<Integer, Object> transactionMetadataCache, Set<Integer> loadingPartitions) {}

    @Test
    void a_load_notes_that_need_in_mode_off_without_a_tick() {
        budget.configure(Simulation.settings(Map.of(Setting.MODE.key, "off")));
        Object manager = new LoadingManager(new ReentrantReadWriteLock(), Map.of(), Set.of(0));
        IdForm form = IdSelfTest.here().form();
        IdMap map = budget.ids().newMap(new KafkaStateManager(manager), form);
        for (int n = 0; n < STOCK; n++) {
            map.put("sink-" + n, form.unpack("sink-" + n, new long[VALUES_OF_AN_ID]));
        }
        machine.runFileTasks();
        assertEquals(IDS, Needs.read(disk));
    }

    @Test
    void that_need_goes_within_two_windows_after_the_ids() {
        assertEquals(IDS, afterWindows(3, MANY_IDS, 2));
        assertEquals(Needs.NONE, afterWindows(2, IdTotals.NONE, 2));
    }

    @Test
    void it_also_goes_if_the_broker_can_no_longer_become_a_coordinator() throws IOException {
        assertEquals(IDS, afterWindows(1, MANY_IDS, 2));
        log.close();
        assertEquals(Needs.NONE, afterWindows(2, IdTotals.NONE, 0));
    }

    @Test
    void a_failed_write_is_logged_once_and_repeated() throws IOException {
        Path obstacle = Files.createDirectory(disk.resolve(Needs.FILE + ".tmp"));
        log.write(0, STOCK + 1);
        afterTick();
        assertEquals(Needs.NONE, afterTick());
        assertEquals(1, linesWith("Tollgate cannot update"));

        Files.delete(obstacle);
        assertEquals(ENTRIES, afterTick());
    }

    @Test
    void the_file_takes_no_block_that_kafka_needs() {
        machine.freeBytes = () -> 3 * DiskSpace.BLOCK_BYTES;
        log.write(0, STOCK + 1);
        assertEquals(Needs.NONE, afterTick());
        assertEquals(1, linesWith("Tollgate cannot update"));

        machine.freeBytes = () -> Long.MAX_VALUE;
        assertEquals(ENTRIES, afterTick());
    }

    @Test
    void a_broker_whose_start_is_not_checked_says_so_once_it_depends_on_the_agent() {
        budget.dependence().noteUncheckedStart();
        afterTick();
        assertEquals(0, linesWith("Tollgate cannot keep this broker from starting"));
        log.write(0, STOCK + 1);
        afterTick();
        assertEquals(1, linesWith("Tollgate cannot keep this broker from starting"));
    }

    private long linesWith(String beginning) {
        return lines.soFar().stream().filter(line -> line.startsWith(beginning)).count();
    }

    @Test
    void a_split_snapshot_shows_the_need_without_the_file_until_its_entries_expire() throws IOException {
        log.write(0, STOCK + 1);
        afterTick();
        log.roll();
        Files.delete(disk.resolve(Needs.FILE));

        List<Path> disks = List.of(disk.resolve("missing"), disk);
        assertEquals(new StoredNeeds(ENTRIES, log.log.directory), StoredNeeds.read(disks, 999, 1_000));
        assertEquals(new StoredNeeds(Needs.NONE, null), StoredNeeds.read(disks, 1_000, 1_000));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "version=1\nentries=false\nids.heap.bytes=1",
                "version=1\nentries=false\nids.heap.bytes=9999999999999999999\n",
                "version=2\nentries=false\nids.heap.bytes=0\n"
            })
    void a_file_that_is_damaged_or_too_new_needs_all_until_the_broker_knows_better(String content) throws IOException {
        Files.writeString(disk.resolve(Needs.FILE), content);
        assertEquals(Needs.UNKNOWN, Needs.read(disk));
        assertEquals(Needs.NONE, afterWindows(1, IdTotals.NONE, 1));
    }

    @Test
    void each_need_survives_the_file_and_no_cut_of_it_reads_as_a_smaller_one() throws IOException {
        Random random = new Random(1);
        for (int round = 0; round < 50; round++) {
            Needs needs = new Needs(random.nextBoolean(), 1 + (random.nextLong() >>> 2 + random.nextInt(62)));
            needs.write(disk);
            assertEquals(needs, Needs.read(disk));
            String content = Files.readString(disk.resolve(Needs.FILE));
            Files.writeString(disk.resolve(Needs.FILE), content.substring(0, random.nextInt(content.length())));
            assertEquals(Needs.UNKNOWN, Needs.read(disk), content);
        }
    }
}
