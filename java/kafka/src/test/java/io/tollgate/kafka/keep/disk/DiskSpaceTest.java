package io.tollgate.kafka.keep.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.snapshot.Stored;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The agent's files leave Kafka free bytes for its own. */
class DiskSpaceTest {
    private static final long MB = 1 << 20;
    private static final int ENTRIES = 7_000;

    private final Lines lines = new Lines();
    private final FakeMachine machine = new FakeMachine();
    private final HeapBudget budget = machine.budget();
    private final BudgetProbe probe = new BudgetProbe(budget);

    @TempDir
    private Path disk;

    @BeforeEach
    void configure() {
        budget.configure(Simulation.settings(Map.of()));
    }

    @AfterEach
    void close() {
        lines.close();
    }

    /** This thread is recovering the first of the log's segments. */
    private FakeLog recovering(int segments, int entries) throws IOException {
        FakeLog log = new FakeLog("orders");
        log.directory = Files.createDirectory(disk.resolve("orders-0"));
        for (int segment = 0; segment < segments; segment++) {
            Files.createFile(log.directory.resolve("%020d.log".formatted(segment * ENTRIES)));
        }
        for (int id = 0; id < entries; id++) {
            log.append(id, 0);
            budget.events().added(log.in(budget), id);
        }
        return log;
    }

    private static Path snapshotOf(FakeLog log) {
        return log.directory.resolve("%020d.snapshot".formatted(ENTRIES));
    }

    @Test
    void a_roll_and_a_shutdown_save_all_entries_without_regard_for_the_headroom() throws IOException {
        LogOnDisk log = new LogOnDisk(disk, "orders");
        log.load(budget);
        machine.freeBytes = () -> MB / 2;
        log.write(0, ENTRIES - 1);
        log.roll();
        assertTrue(Files.exists(log.packedFile));

        log.write(ENTRIES, 1);
        log.close();
        assertTrue(log.entriesInSnapshot() < ENTRIES / 2);
        log.load(new FakeMachine().budget());
        assertEquals(ENTRIES, log.log.entries());
    }

    @Test
    void a_roll_without_room_tries_no_large_file_and_the_shutdown_saves_all_entries() throws IOException {
        LogOnDisk log = new LogOnDisk(disk, "orders");
        log.load(budget);
        log.log.beginTransaction(ENTRIES);
        log.write(0, ENTRIES - 1);
        machine.freeBytes = () -> 20_000;
        log.roll();
        assertFalse(Files.exists(log.packedFile));
        assertTrue(Files.size(log.snapshot) <= DiskSpace.BLOCK_BYTES);
        assertEquals(
                1,
                SplitSnapshot.open(log.snapshot)
                        .entries(PackedEntry::hasOpenTransaction)
                        .size());
        assertTrue(lines.soFar().toString().contains("but only 20000 are free"), lines.soFar()::toString);

        machine.freeBytes = () -> MB / 2;
        log.close();
        assertEquals(ENTRIES, Stored.load(log.snapshot).size());
    }

    @Test
    void a_recovery_that_cannot_save_its_entries_leaves_an_empty_snapshot_until_the_shutdown() throws IOException {
        machine.freeBytes = () -> MB;
        FakeLog log = recovering(1, ENTRIES);
        assertTrue(budget.snapshots().write(log.in(budget), snapshotOf(log), true));
        assertEquals(0, Files.size(snapshotOf(log)));
        assertTrue(lines.soFar().toString().contains("That snapshot stays empty"), lines.soFar()::toString);

        machine.freeBytes = () -> 2 * MB;
        log.open(budget);
        budget.snapshots().closing(log.in(budget));
        assertEquals(ENTRIES, Stored.load(snapshotOf(log)).size());
    }

    @Test
    void a_recovery_within_the_stock_limit_splits_only_if_whole_snapshots_do_not_fit() throws IOException {
        FakeLog log = recovering(10, 5_000);
        // Ten whole ones take 2.3 MB.
        machine.freeBytes = () -> 2_400_000;
        budget.snapshots().write(log.in(budget), snapshotOf(log), true);
        assertFalse(SplitSnapshot.open(snapshotOf(log)).isSplit());

        machine.freeBytes = () -> 2_200_000;
        budget.snapshots().write(log.in(budget), snapshotOf(log), true);
        assertTrue(SplitSnapshot.open(snapshotOf(log)).isSplit());
    }

    @Test
    void a_recovery_beyond_the_stock_limit_goes_on_splitting_while_other_logs_load_their_entries_again()
            throws IOException {
        FakeLog other = new FakeLog("other");
        other.open(budget);
        other.producers().addPacked(Entries.nonTransactionalOnes(0, 3_000));
        other.in(budget).count();
        FakeLog log = recovering(10, 5_000);
        budget.snapshots().write(log.in(budget), snapshotOf(log), true);

        other.clear();
        other.in(budget).count();
        budget.snapshots().write(log.in(budget), snapshotOf(log), true);
        assertTrue(SplitSnapshot.open(snapshotOf(log)).isSplit());
    }

    @Test
    void an_unfinished_file_counts_with_its_whole_size() throws IOException {
        machine.freeBytes = () -> 10 * MB;
        Closeable first = probe.space().claim(disk, 6 * MB);
        assertThrows(IOException.class, () -> probe.space().claim(disk, 6 * MB));
        first.close();
        probe.space().claim(disk, 9 * MB);
    }

    @Test
    void threads_that_write_at_once_never_cut_into_the_headroom() throws Exception {
        AtomicLong free = new AtomicLong(2 * MB);
        machine.freeBytes = free::get;
        Callable<Long> writer = () -> {
            long minFree = Long.MAX_VALUE;
            for (int file = 0; file < 200; file++) {
                minFree = Math.min(minFree, freeWithFile(free, MB / 3));
            }
            return minFree;
        };
        ExecutorService threads = Executors.newFixedThreadPool(32);
        long minFree = Long.MAX_VALUE;
        try {
            for (Future<Long> result : threads.invokeAll(Collections.nCopies(32, writer))) {
                minFree = Math.min(minFree, result.get());
            }
        } finally {
            threads.shutdown();
        }
        assertTrue(minFree >= MB && minFree < 2 * MB, minFree + " bytes were left");
    }

    /** Writes a file if it may, and deletes it again. */
    private long freeWithFile(AtomicLong free, long bytes) {
        try {
            Closeable claim = probe.space().claim(disk, bytes);
            Thread.yield();
            long left = free.addAndGet(-bytes);
            claim.close();
            Thread.yield();
            free.addAndGet(bytes);
            return left;
        } catch (IOException diskFull) {
            return free.get();
        }
    }

    @Test
    void a_recovery_keeps_the_free_bytes_for_its_further_snapshots_until_it_has_ended() throws IOException {
        machine.freeBytes = () -> 3 * MB;
        FakeLog log = recovering(100, 400);
        // They take 18 kB each.
        assertFalse(budget.snapshots().write(log.in(budget), snapshotOf(log), true));
        assertThrows(IOException.class, () -> probe.space().claim(disk, MB));
        log.open(budget);
        probe.space().claim(disk, MB);
    }

    @Test
    void a_recovery_shares_what_is_free_beside_the_headroom_if_the_broker_has_packed() throws IOException {
        machine.freeBytes = () -> 2 * MB;
        FakeLog log = recovering(100, 500);
        assertFalse(budget.snapshots().write(log.in(budget), snapshotOf(log), true), "another broker stays as it is");
        budget.disks().foundPacked();
        assertTrue(budget.snapshots().write(log.in(budget), snapshotOf(log), true));
        long bytes = Files.size(snapshotOf(log));
        assertTrue(bytes <= MB / 100, bytes + " bytes");
    }

    @Test
    void a_recovery_without_packed_entries_may_use_the_headroom_as_in_a_stock_broker() throws IOException {
        machine.freeBytes = () -> MB / 2;
        budget.disks().foundPacked();
        FakeLog log = recovering(10, 400);
        assertFalse(budget.snapshots().write(log.in(budget), snapshotOf(log), true), "Kafka writes all entries");
    }

    @Test
    void only_a_small_replacement_may_use_the_headroom() throws IOException {
        machine.freeBytes = () -> MB / 2;
        probe.space().borrow(disk, 1_000).close();
        assertThrows(IOException.class, () -> probe.space().borrow(disk, MB / 4));
    }

    /** A crash would leave the file, and Kafka's recovery would have no block for a snapshot. */
    @Test
    void a_tiny_replacement_does_not_take_the_last_block() {
        machine.freeBytes = () -> 5_000;
        assertThrows(IOException.class, () -> probe.space().borrow(disk, 62));
    }
}
