package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.explain.pressure.BrokerNotes.GuardedBroker;
import io.tollgate.kafka.keep.state.LogPacking;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotsTest {
    private static final int ENTRIES = 7_000;
    private static final long OPEN_ID = 1_000_000;

    private final Lines lines = new Lines();
    private FakeMachine machine;
    private HeapBudget budget;
    private LogOnDisk disk;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        disk = new LogOnDisk(folder, "orders");
        start("enforce");
    }

    @AfterEach
    void close() {
        lines.close();
    }

    private BudgetProbe probe() {
        return new BudgetProbe(budget);
    }

    private void configure(String mode) {
        budget.configure(Simulation.settings(Map.of("producer.id.quota.mode", mode)));
    }

    private void start(String mode) throws IOException {
        machine = new FakeMachine();
        budget = machine.budget();
        configure(mode);
        disk.load(budget);
    }

    private void writeSplit() throws IOException {
        disk.log.beginTransaction(OPEN_ID);
        disk.write(0, ENTRIES - 1);
        disk.roll();
        assertTrue(Files.exists(disk.packedFile));
    }

    private List<String> losses() {
        return lines.soFar().stream()
                .filter(line -> line.contains("Tollgate has lost packed producers of orders-"))
                .toList();
    }

    /** Without a segment to replay, a start must keep what Kafka's file has, and count the rest. */
    private void assertForgotten(String why) throws IOException {
        long inSnapshot = disk.entriesInSnapshot();
        start("enforce");
        assertEquals(inSnapshot, disk.log.entries());
        assertEquals(1, disk.log.openTransactions());
        assertEquals(ENTRIES - inSnapshot, budget.loads().lost());
        assertEquals(1, losses().size());
        assertTrue(losses().get(0).contains(why), losses().get(0));
        assertFalse(losses().get(0).contains("rebuilds"), losses().get(0));
    }

    @Test
    void a_log_that_fits_is_left_to_kafka() throws IOException {
        disk.write(0, Simulation.UNPACKED);
        assertFalse(budget.snapshots().write(disk.log.in(budget), disk.snapshot, false));
        disk.roll();
        start("enforce");
        assertEquals(Simulation.UNPACKED, disk.log.producers().unpackedCount());
    }

    @Test
    void a_small_heap_packs_below_the_budget_only_during_startup() throws IOException {
        disk.write(0, Simulation.UNPACKED);
        disk.roll();
        machine = new FakeMachine();
        budget = machine.budget();
        budget.configure(Simulation.settings(Map.of(
                "log.cleaner.enable",
                "true",
                "log.cleaner.dedupe.buffer.size",
                Long.toString(FakeMachine.HEAP_BYTES * 2 / 3))));
        disk.load(budget);
        assertEquals(Simulation.UNPACKED, disk.log.producers().packed().count());

        probe().planner().setStarting(false);
        disk.write(Simulation.UNPACKED, Simulation.UNPACKED / 2);
        assertEquals(Simulation.UNPACKED / 2, disk.log.producers().unpackedCount());
    }

    @Test
    void a_split_snapshot_comes_back_packed_but_for_its_open_transactions() throws IOException {
        writeSplit();
        start("enforce");
        assertEquals(ENTRIES, disk.log.entries());
        assertEquals(1, disk.log.openTransactions());
        assertEquals(ENTRIES - 1, probe().usage().packedEntries());
        assertEquals(List.of(), losses());
    }

    @Test
    void a_large_snapshot_of_kafka_is_loaded_packed() throws IOException {
        start("observe");
        disk.write(0, ENTRIES);
        disk.roll();
        assertEquals(ENTRIES, disk.entriesInSnapshot());
        start("enforce");
        assertEquals(ENTRIES, disk.log.producers().packed().count());
    }

    @Test
    void packed_entries_are_saved_and_reloaded_after_the_mode_has_changed() throws IOException {
        disk.write(0, ENTRIES);
        configure("off");
        disk.roll();
        disk.log.clear();
        synchronized (disk.log) {
            budget.loads().begin(disk.log.in(budget), 0, 0).read(disk.snapshot);
        }
        assertEquals(ENTRIES, disk.log.entries());
    }

    @Test
    void a_missing_file_costs_only_its_own_entries() throws IOException {
        writeSplit();
        Files.delete(disk.packedFile);
        assertForgotten("because it is missing");
    }

    @Test
    void a_damaged_file_is_not_used() throws IOException {
        writeSplit();
        byte[] bytes = Files.readAllBytes(disk.packedFile);
        bytes[bytes.length / 2] ^= 1;
        Files.write(disk.packedFile, bytes);
        assertForgotten("because its checksum is wrong");
    }

    @Test
    void a_stale_file_is_not_used() throws IOException {
        writeSplit();
        byte[] stale = Files.readAllBytes(disk.packedFile);
        disk.write(0, 1);
        disk.roll();
        Files.write(disk.packedFile, stale);
        assertForgotten("because it belongs to another snapshot");
    }

    @ParameterizedTest
    @CsvSource({"mode, pack", "mode, observe", "mode, off", "heap.share, 0"})
    void a_startup_reads_the_file_whatever_the_settings(String setting, String value) throws IOException {
        writeSplit();
        budget = new FakeMachine().budget();
        budget.configure(Simulation.settings(Map.of("producer.id.quota." + setting, value)));
        disk.load(budget);
        assertEquals(ENTRIES, disk.log.entries());
        assertEquals(List.of(), losses());
    }

    @Test
    void a_broker_without_a_guard_reads_the_file_and_the_log_says_how_many() throws IOException {
        writeSplit();
        int before = lines.soFar().size();
        disk.load(new FakeMachine().budget());
        assertEquals(ENTRIES, disk.log.entries());
        List<String> said = lines.soFar().subList(before, lines.soFar().size());
        assertEquals(1, said.size(), said.toString());
        assertTrue(said.get(0).startsWith("Tollgate has loaded 6999 packed entries of orders-"), said.get(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"observe", "off"})
    void a_broker_that_has_packed_replays_a_flood_within_its_heap_in_any_mode(String mode) throws IOException {
        disk.write(0, 2 * Simulation.BUDGET);
        probe().tick();
        machine.runFileTasks();
        start(mode);
        assertEquals(2 * Simulation.BUDGET, disk.log.entries());
        assertTrue(disk.log.producers().unpackedCount() <= Simulation.UNPACKED + LogPacking.SLICE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"observe", "off"})
    void modes_observe_and_off_change_nothing_on_a_broker_that_has_never_packed(String mode) throws IOException {
        start(mode);
        disk.write(0, ENTRIES);
        probe().tick();
        machine.runFileTasks();
        start(mode);
        assertEquals(ENTRIES, disk.log.producers().unpackedCount());
        assertEquals(ENTRIES, disk.entriesInSnapshot());
        assertArrayEquals(
                new String[] {"orders"}, disk.log.directory.getParent().toFile().list());
    }

    @Test
    void a_truncation_and_a_startup_load_a_flood_of_any_size() throws IOException {
        int entries = 20 * Simulation.BUDGET;
        start("pack");
        disk.write(0, entries);
        probe().tick();
        disk.roll();
        disk.log.clear();
        synchronized (disk.log) {
            budget.loads().begin(disk.log.in(budget), 0, 0).read(disk.snapshot);
        }
        assertEquals(entries, disk.log.entries(), "after a truncation");

        start("pack");
        assertEquals(entries, disk.log.entries());
        assertTrue(probe().usedBytes() <= Simulation.BUDGET_BYTES, probe().usedBytes() + " bytes");
    }

    @Test
    void a_large_snapshot_of_kafka_is_reported_at_its_size() throws IOException {
        start("off");
        disk.write(0, ENTRIES);
        disk.roll();
        start("enforce");
        probe().join(new GuardedBroker(machine, List::of));
        probe().tick();
        String line = lines.soFar().get(2);
        assertTrue(line.startsWith("Tollgate packs producers: ") && line.contains("took 3.0 MB"), line);
    }

    @Test
    void a_corrupt_snapshot_loads_nothing_so_that_kafka_can_try_an_older_one() throws IOException {
        writeSplit();
        Files.write(disk.snapshot, new byte[] {1}, StandardOpenOption.APPEND);
        assertThrows(DamagedException.class, () -> start("enforce"));
        assertEquals(0, disk.log.entries());
    }

    @Test
    void an_error_of_the_snapshot_itself_reaches_kafka() throws IOException {
        disk.write(0, ENTRIES);
        assertThrows(
                IOException.class,
                () -> budget.loads().begin(disk.log.in(budget), 0, 0).read(disk.snapshot));
        Files.createDirectory(disk.snapshot);
        assertThrows(IOException.class, disk::roll);
        assertFalse(Files.exists(disk.packedFile));
    }

    @Test
    void an_error_of_the_packed_file_loses_nothing_is_said_once_and_is_tried_again() throws IOException {
        Files.createDirectory(disk.packedFile);
        disk.write(0, ENTRIES - 1);
        disk.roll();
        disk.write(ENTRIES, 1);
        disk.roll();
        start("enforce");
        assertEquals(ENTRIES, disk.log.entries());
        assertEquals(
                1,
                lines.soFar().stream()
                        .filter(line -> line.contains("cannot write its file"))
                        .count());

        Files.delete(disk.packedFile);
        disk.write(0, 1);
        disk.roll();
        assertTrue(disk.entriesInSnapshot() < ENTRIES / 2 && Files.isRegularFile(disk.packedFile));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0002" + "00000000" + "00000000"})
    void an_empty_snapshot_or_one_of_a_later_version_is_left_to_kafka(String hex) throws IOException {
        Files.write(disk.snapshot, HexFormat.of().parseHex(hex));
        assertNull(budget.loads().begin(disk.log.in(budget), 0, 0).read(disk.snapshot));
    }

    @Test
    void expired_entries_between_all_others_cost_none_of_those() throws IOException {
        int entries = 4 * ENTRIES;
        for (int id = 0; id < entries; id++) {
            disk.log.append(id, id % 2 == 0 ? 1 : 1_000);
        }
        disk.log.producers().pack(entries);
        assertTrue(budget.snapshots().write(disk.log.in(budget), disk.snapshot, false));
        disk.log.clear();
        disk.log.expirationMs = 500;
        synchronized (disk.log) {
            budget.loads().begin(disk.log.in(budget), 0, 1_000).read(disk.snapshot);
        }
        assertEquals(entries / 2, disk.log.entries());
        assertTrue(disk.log.producerIds().stream().allMatch(id -> id % 2 == 1));
    }
}
