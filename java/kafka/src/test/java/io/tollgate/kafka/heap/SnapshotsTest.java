package io.tollgate.kafka.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.pack.DamagedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotsTest {
    private static final int ENTRIES = 5_000;
    private static final long OPEN_ID = 1_000_000;

    private final Lines lines = new Lines();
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

    private void configure(String mode) {
        budget.configure(Simulation.settings(Map.of("producer.id.quota.mode", mode)));
    }

    private void start(String mode) throws IOException {
        budget = new FakeMachine().budget();
        configure(mode);
        disk.load(budget);
    }

    /** @return how many entries Kafka's snapshot has */
    private long writeSplit() throws IOException {
        disk.log.beginTransaction(OPEN_ID);
        disk.write(0, ENTRIES - 1);
        disk.roll();
        assertTrue(Files.exists(disk.packedFile));
        return disk.entriesInSnapshot();
    }

    private List<String> losses() {
        return lines.soFar().stream()
                .filter(line -> line.contains("Tollgate has lost packed producers of orders-"))
                .toList();
    }

    private void assertLost(long inSnapshot, String why) {
        assertEquals(inSnapshot, disk.log.entries());
        assertTrue(disk.log.has(OPEN_ID) && disk.log.has(ENTRIES - 2));
        assertEquals(ENTRIES - inSnapshot, budget.forgetter.entries());
        assertEquals(1, losses().size());
        assertTrue(losses().get(0).contains(why), losses().get(0));
    }

    @Test
    void a_log_that_fits_is_left_to_kafka() throws IOException {
        disk.write(0, Simulation.UNPACKED);
        assertFalse(budget.snapshots().write(disk.log, disk.snapshot, false));
        disk.roll();
        start("enforce");
        assertEquals(Simulation.UNPACKED, disk.log.producers().unpackedCount());
    }

    @Test
    void a_split_snapshot_comes_back_packed_but_for_its_open_transactions() throws IOException {
        writeSplit();
        start("enforce");
        assertEquals(ENTRIES, disk.log.entries());
        assertEquals(1, disk.log.openTransactions());
        assertEquals(ENTRIES - 1, budget.usage.packedEntries());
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
            budget.snapshots().read(disk.log, disk.snapshot, 0);
        }
        assertEquals(ENTRIES, disk.log.entries());
    }

    @Test
    void a_missing_file_costs_only_its_own_entries() throws IOException {
        long inSnapshot = writeSplit();
        Files.delete(disk.packedFile);
        start("enforce");
        assertLost(inSnapshot, "because it is missing");
    }

    @Test
    void so_does_a_damaged_one() throws IOException {
        long inSnapshot = writeSplit();
        Files.write(disk.packedFile, new byte[] {1}, StandardOpenOption.APPEND);
        start("enforce");
        assertLost(inSnapshot, "because its checksum is wrong");
    }

    @Test
    void and_so_does_a_stale_one() throws IOException {
        writeSplit();
        byte[] stale = Files.readAllBytes(disk.packedFile);
        disk.write(ENTRIES - 2, 1);
        disk.write(0, 1);
        disk.roll();
        long inSnapshot = disk.entriesInSnapshot();
        Files.write(disk.packedFile, stale);
        start("enforce");
        assertLost(inSnapshot, "because it belongs to another snapshot");
    }

    @Test
    void a_start_in_mode_observe_leaves_the_file_alone() throws IOException {
        long inSnapshot = writeSplit();
        start("observe");
        assertLost(inSnapshot, "because the heap's budget is not enforced");
        start("enforce");
        assertEquals(ENTRIES, disk.log.entries());
    }

    @Test
    void a_corrupt_snapshot_loads_nothing_so_that_kafka_can_try_an_older_one() throws IOException {
        writeSplit();
        Files.write(disk.snapshot, new byte[] {1}, StandardOpenOption.APPEND);
        assertThrows(DamagedException.class, () -> start("enforce"));
        assertEquals(0, disk.log.entries());
    }

    @Test
    void an_error_of_the_disk_is_not_wrapped() throws IOException {
        disk.write(0, ENTRIES);
        assertThrows(IOException.class, () -> budget.snapshots().read(disk.log, disk.snapshot, 0));
        Files.createDirectory(disk.packedFile);
        assertThrows(IOException.class, disk::roll);
        assertFalse(Files.exists(disk.snapshot));
    }
}
