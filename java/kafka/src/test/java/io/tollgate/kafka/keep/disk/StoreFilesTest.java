package io.tollgate.kafka.keep.disk;

import static io.tollgate.kafka.sim.Simulation.BUDGET;
import static io.tollgate.kafka.sim.Simulation.BUDGET_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.Tools;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeMachine;
import io.tollgate.kafka.sim.LogOnDisk;
import io.tollgate.kafka.sim.Simulation;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.run.EntryStore;
import io.tollgate.kafka.store.run.StoreException;
import io.tollgate.kafka.wiring.BudgetProbe;
import io.tollgate.kafka.wiring.HeapBudget;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The life of the store's files: adoption, merges, expiry, damage and closing. */
class StoreFilesTest {
    private static final int ENTRIES = 5 * BUDGET;
    private static final long MB = 1 << 20;

    private final Lines lines = new Lines();
    private FakeMachine machine;
    private HeapBudget budget;
    private BudgetProbe probe;
    private LogOnDisk disk;
    private FakeLog log;

    @TempDir
    private Path folder;

    @BeforeEach
    void open() throws IOException {
        disk = new LogOnDisk(folder, "orders");
        log = disk.log;
        start("mode", "enforce");
    }

    @AfterEach
    void close() {
        store().close();
        lines.close();
        assertEquals(0, probe.faults(), lines.soFar()::toString);
    }

    private void newBudget(String setting, String value) {
        machine = new FakeMachine();
        budget = machine.budget();
        probe = new BudgetProbe(budget);
        budget.configure(Simulation.settings(Map.of("producer.id.quota." + setting, value)));
    }

    private void start(String setting, String value) throws IOException {
        newBudget(setting, value);
        disk.load(budget);
    }

    private EntryStore store() {
        return log.producers().store();
    }

    private void saveFlood() throws IOException {
        disk.write(0, ENTRIES);
        disk.close();
        store().close();
    }

    private long linesWith(String text) {
        return lines.soFar().stream().filter(line -> line.contains(text)).count();
    }

    /** Returns the number of this process's open files in the log directory. */
    private long openFiles() throws IOException {
        Path descriptors = Path.of("/proc/self/fd");
        Tools.require(Files.isDirectory(descriptors), "needs Linux");
        Path root = folder.toRealPath();
        try (Stream<Path> all = Files.list(descriptors)) {
            return all.filter(link -> leadsInto(link, root)).count();
        }
    }

    /** Returns the number of the store's files on the disk. */
    private long namedFiles() {
        return folder.toFile().list((parent, name) -> name.endsWith(".tollgate-store")).length;
    }

    private static boolean leadsInto(Path link, Path root) {
        try {
            return Files.readSymbolicLink(link).startsWith(root);
        } catch (IOException closedMeanwhile) {
            return false;
        }
    }

    /** Overwrites the adopted file in place, as a faulty disk would. */
    private void damage(boolean isCut) throws IOException {
        Files.write(disk.packedFile, new byte[isCut ? 0 : (int) Files.size(disk.packedFile)]);
    }

    /** Adds producers with this timestamp, and lets them move. */
    private void write(LongStream producerIds, long timeMs) {
        synchronized (log) {
            producerIds.forEach(id -> {
                log.append(id, timeMs);
                budget.events().added(log.in(budget), id);
            });
        }
    }

    /** Kafka's check removes the entries up to this timestamp. */
    private void expire(long upToMs) {
        log.expirationMs = machine.wallMs() - upToMs;
        synchronized (log) {
            budget.events().willExpire(log.in(budget), machine.wallMs());
            log.expireUnpacked(machine.wallMs());
            budget.events().hasExpired(log.in(budget));
        }
    }

    @ParameterizedTest
    @CsvSource({"mode, enforce", "mode, pack", "mode, observe", "mode, off", "heap.share, 0", "heap.share, 0.01"})
    void a_startup_adopts_the_packed_file_whatever_the_settings(String setting, String value) throws IOException {
        saveFlood();
        start(setting, value);
        assertEquals(ENTRIES, log.entries());
        assertTrue(LongStream.range(0, ENTRIES).allMatch(log::has));
        assertTrue(log.stored() >= ENTRIES - disk.entriesInSnapshot(), log.stored() + " entries");
        assertTrue(probe.usedBytes() < BUDGET_BYTES / 4, probe.usedBytes() + " bytes of heap");
        assertTrue(probe.storeFiles().writtenBytes() < Files.size(disk.packedFile) / 4, "the file was copied");
    }

    @Test
    void a_startup_adopts_the_packed_file_on_a_full_disk() throws IOException {
        saveFlood();
        newBudget("mode", "enforce");
        machine.freeBytes = () -> 0;
        disk.load(budget);
        assertEquals(ENTRIES, log.entries());
        assertNull(log.failure);
    }

    @Test
    void a_snapshot_of_kafka_moves_while_it_loads_and_ends_with_a_store_exception_if_it_cannot() throws IOException {
        // A load keeps only the last batch of each, which is much smaller.
        int entries = 25 * BUDGET;
        start("mode", "off");
        disk.write(0, entries);
        disk.close();
        start("mode", "enforce");
        assertEquals(entries, log.entries());
        assertTrue(probe.usedBytes() < BUDGET_BYTES, probe.usedBytes() + " bytes of heap");

        newBudget("mode", "enforce");
        machine.freeBytes = () -> 0;
        assertThrows(StoreException.class, () -> disk.load(budget));
        assertEquals(entries, disk.entriesInSnapshot());
        assertEquals(1, linesWith("Tollgate fails the log directory"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failed_read_fails_the_directory_and_never_means_no_entry(boolean isCut) throws IOException {
        saveFlood();
        start("mode", "enforce");
        damage(isCut);
        assertThrows(UncheckedIOException.class, () -> log.has(0));
        assertNotNull(log.failure);
        assertThrows(UncheckedIOException.class, () -> log.has(0));
        assertThrows(UncheckedIOException.class, () -> disk.write(ENTRIES, 1));
        assertEquals(1, linesWith("Tollgate fails the log directory " + folder));
    }

    @Test
    void a_failed_read_in_a_merge_fails_the_directory() throws IOException {
        saveFlood();
        start("mode", "enforce");
        disk.write(ENTRIES, ENTRIES);
        damage(false);
        machine.runFileTasks();
        assertNotNull(log.failure);
    }

    @Test
    void a_failed_read_in_a_replay_is_a_store_exception() throws IOException {
        saveFlood();
        FakeLog recovered = loadForRecovery();
        damage(false);
        assertThrows(StoreException.class, () -> recovered.append(0, 0));
        recovered.clear();
    }

    @Test
    void the_file_thread_merges_the_runs_and_closes_the_old_ones() throws IOException {
        disk.write(0, 2 * ENTRIES);
        int before = store().runs();
        machine.runFileTasks();
        assertTrue(before > 10 && store().runs() == 1, before + " runs became " + store().runs());
        assertEquals(2 * ENTRIES, log.producerIds().size());
        assertEquals(store().fileBytes(), probe.usage().storeBytes());
        assertEquals(1, openFiles());
    }

    @Test
    void a_writer_merges_by_itself_if_the_file_thread_lags() {
        for (long id = 0; id < 5 * ENTRIES; id += 1_000) {
            disk.write(id, 1_000);
            assertTrue(store().runs() <= 32, store().runs() + " runs");
        }
        assertEquals(5 * ENTRIES, log.entries());
    }

    /** Returns a high estimate of the packed file that the log's next roll would write. */
    private long rollBytes() {
        return store().fileBytes()
                + probe.usage().movable(log.disk())
                + log.producers().unpackedCount() * probe.usage().bytesPerEntry();
    }

    @Test
    void new_entries_leave_space_for_the_next_roll_and_for_a_merge() {
        disk.write(0, ENTRIES);
        long stored = log.stored();
        long freeBytes = MB + 2 * rollBytes();
        machine.freeBytes = () -> freeBytes;
        disk.write(ENTRIES, BUDGET);
        assertEquals(stored, log.stored());

        long withMerge = MB + rollBytes() + store().fileBytes();
        machine.freeBytes = () -> withMerge;
        machine.runFileTasks();
        assertEquals(1, store().runs());
        assertTrue(probe.storeFiles().isBlocked(), "a merge says nothing about new entries");
    }

    @Test
    void a_merge_leaves_space_for_the_next_roll_with_the_entries_in_the_heap() throws IOException {
        disk.write(0, ENTRIES);
        int before = store().runs();
        long freeBytes = MB + rollBytes();
        machine.freeBytes = () -> freeBytes;
        machine.runFileTasks();
        assertEquals(before, store().runs());

        disk.roll();
        assertTrue(Files.size(disk.packedFile) > store().fileBytes());
        assertTrue(Files.size(disk.packedFile) <= freeBytes - MB);
    }

    @Test
    void entries_take_that_space_before_their_directory_would_fail() {
        disk.write(0, ENTRIES);
        long stored = log.stored();
        long freeBytes = MB + store().fileBytes();
        machine.freeBytes = () -> freeBytes;
        disk.write(ENTRIES, 3 * BUDGET);
        assertTrue(log.stored() > stored);
        assertNull(log.failure);
        assertTrue(probe.storeFiles().isBlocked());
    }

    @Test
    void a_merge_that_finds_no_space_loses_nothing() {
        disk.write(0, ENTRIES);
        int before = store().runs();
        machine.freeBytes = () -> MB;
        machine.runFileTasks();
        assertEquals(before, store().runs());
        assertTrue(LongStream.range(0, ENTRIES).allMatch(log::has));
        assertNull(log.failure);
    }

    @Test
    void the_count_after_an_expiry_becomes_exact() {
        // Expired entries lie between all others, and are too few to cause a rewrite.
        LongStream.range(0, ENTRIES).forEach(id -> write(LongStream.of(id), id % 10 == 0 ? 1 : 1_000));
        machine.runFileTasks();
        long writtenBytes = probe.storeFiles().writtenBytes();
        expire(1);
        assertTrue(LongStream.range(0, ENTRIES).allMatch(id -> log.has(id) == (id % 10 != 0)));

        machine.runFileTasks();
        assertEquals(ENTRIES - ENTRIES / 10, log.entries());
        assertEquals(log.stored(), probe.storedEntries());
        assertEquals(writtenBytes, probe.storeFiles().writtenBytes());
    }

    @Test
    void expiry_gives_the_disk_space_back() throws IOException {
        write(LongStream.range(0, ENTRIES), 1);
        write(LongStream.range(ENTRIES, ENTRIES + BUDGET), 2);
        machine.runFileTasks();
        long before = probe.usage().storeBytes();
        expire(1);
        machine.runFileTasks();
        assertTrue(probe.usage().storeBytes() < before / 4, probe.usage().storeBytes() + " of " + before);

        expire(2);
        assertEquals(0, probe.usedBytes() + probe.usage().storeBytes());
        assertEquals(0, openFiles() + namedFiles());
    }

    @Test
    void a_closed_log_has_no_open_file_and_a_late_read_fails_no_directory() throws IOException {
        disk.write(0, ENTRIES);
        assertEquals(store().runs(), namedFiles());
        disk.close();
        // The hook does this after Kafka's last snapshot. A merge is still waiting.
        store().close();
        machine.runFileTasks();
        assertEquals(0, openFiles() + namedFiles() + probe.usage().storeBytes());

        assertThrows(UncheckedIOException.class, () -> log.has(0));
        assertNull(log.failure);
        assertFalse(probe.storeFiles().isBlocked());
    }

    @Test
    void a_truncation_closes_the_files() throws IOException {
        disk.write(0, ENTRIES);
        log.clear();
        assertEquals(0, openFiles() + namedFiles());
    }

    /** Kafka loads a temporary state for each segment that it recovers. */
    private FakeLog loadForRecovery() throws IOException {
        FakeLog temporary = new FakeLog("orders");
        temporary.directory = log.directory;
        SnapshotLoads.Search search = budget.loads().begin(temporary.in(budget), 0, 0);
        search.read(disk.snapshot);
        search.end();
        return temporary;
    }

    @Test
    void the_states_that_a_recovery_drops_keep_no_open_file_and_do_not_count() throws IOException {
        saveFlood();
        newBudget("mode", "enforce");
        for (int segment = 0; segment < 10; segment++) {
            loadForRecovery();
        }
        disk.load(budget);
        assertEquals(ENTRIES, probe.packedEntries());
        assertEquals(store().runs(), namedFiles());
        assertEquals(0, openFiles());
    }

    @Test
    void the_open_files_of_4000_partitions_follow_what_the_process_can_spare() throws IOException {
        disk.write(0, ENTRIES);
        probe.tick();
        List<FakeLog> logs = new ArrayList<>();
        for (int i = 0; i < 4_000; i++) {
            FakeLog one = new FakeLog("many");
            one.directory = folder.resolve("many-" + i);
            one.in(budget);
            one.producers().addPacked(Entries.nonTransactionalOnes(0, 2));
            one.producers().moveToDisk(Long.MAX_VALUE, folder);
            logs.add(one);
        }
        logs.forEach(one -> assertTrue(one.has(0)));
        assertEquals(128, openFiles());

        machine.freeDescriptors = 0;
        machine.nowMs += 10_000;
        probe.tick();
        assertEquals(16, openFiles());
        logs.forEach(one -> assertTrue(one.has(1)));
        assertEquals(16, openFiles());
    }

    @Test
    void a_start_deletes_the_files_of_a_crash_once_kafka_has_locked_the_disk() throws IOException {
        Path left = Files.createFile(folder.resolve("7.tollgate-store"));
        Path foreign = Files.createFile(folder.resolve("notes.tollgate-store"));
        newBudget("mode", "enforce");
        budget.events().willLoad(folder.resolve("__cluster_metadata-0"));
        assertTrue(Files.exists(left));

        disk.load(budget);
        assertFalse(Files.exists(left));
        assertTrue(Files.deleteIfExists(foreign), "a file without a number is not the store's");
        disk.write(0, ENTRIES);
        budget.events().willLoad(folder.resolve("next-0"));
        assertEquals(store().runs(), namedFiles());
        assertTrue(log.has(0));
    }

    @Test
    void no_new_file_gets_the_name_of_an_old_one_that_could_not_be_deleted() throws IOException {
        long number = 1L << 40;
        Files.createDirectories(folder.resolve(number + ".tollgate-store/obstacle"));
        start("mode", "enforce");
        disk.write(0, ENTRIES);
        for (String name : folder.toFile().list((parent, one) -> one.endsWith(".tollgate-store"))) {
            assertTrue(Long.parseLong(name.replace(".tollgate-store", "")) >= number, name);
        }
        assertEquals(store().runs() + 1, namedFiles());
    }

    @Test
    void a_file_that_cannot_be_opened_fails_the_directory_after_the_others_were_closed() throws IOException {
        disk.write(0, ENTRIES);
        probe.tick();
        FakeLog other = new FakeLog("other");
        other.directory = Files.createDirectory(folder.resolve("disk")).resolve("other");
        other.open(budget);
        other.producers().addPacked(Entries.nonTransactionalOnes(0, 2));
        other.producers().moveToDisk(Long.MAX_VALUE, other.directory.getParent());
        Files.delete(other.directory.getParent().toFile().listFiles()[0].toPath());
        assertTrue(log.has(0) && openFiles() > 0);

        assertThrows(UncheckedIOException.class, () -> other.has(0));
        assertTrue(other.failure != null);
        assertEquals(0, openFiles());
    }

    /** Kafka fails the log directory if a file has the name of a new partition's folder. */
    @Test
    void no_file_of_the_store_has_a_name_that_a_partition_could_get() throws IOException {
        disk.write(0, ENTRIES);
        File[] files = folder.toFile().listFiles(File::isFile);
        assertTrue(store().runs() > 0 && files.length >= store().runs());
        for (File file : files) {
            assertFalse(file.getName().matches(".+-(\\d+|delete|future|stray)"), file.getName());
        }
    }

    @Test
    void a_failed_deletion_is_repeated() throws IOException {
        disk.write(0, ENTRIES);
        Path file = folder.resolve(folder.toFile().list((parent, name) -> name.endsWith(".tollgate-store"))[0]);
        Files.delete(file);
        Path obstacle = Files.createDirectories(file.resolve("obstacle"));
        log.clear();
        assertEquals(1, namedFiles());

        Files.delete(obstacle);
        probe.tick();
        assertEquals(0, namedFiles());
    }
}
