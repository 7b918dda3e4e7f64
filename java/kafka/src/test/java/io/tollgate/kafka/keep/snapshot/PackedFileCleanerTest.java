package io.tollgate.kafka.keep.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.KafkaSnapshot;
import io.tollgate.kafka.store.file.KafkaSnapshot.Link;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.map.PackedEntries;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The packed files of a log stay small, and each of its snapshots keeps its entries. */
class PackedFileCleanerTest implements PackedFileCleaner.Log, PackedFileCleaner.Space {
    private static final long DAY_MS = 86_400_000;
    private static final int FLOOD = 20_000;
    private static final int IN_SNAPSHOT = 50;

    /** Its monitor stands for Kafka's lock of the log. */
    private final NavigableMap<Long, List<PackedEntry>> promised = new TreeMap<>();

    private Random random = new Random(1);
    private volatile PackedEntries entries = PackedEntries.EMPTY;
    private long endOffset;
    private long nextId;
    private long freeBytes = Long.MAX_VALUE;
    private boolean hasRoomForFallback = true;
    private long recoveryPoint;
    private PackedFolder.Change<?> beforeLock = () -> null;
    private long nowMs = Entries.NOW_MS;
    private Path directory;
    private PackedFolder folder;

    @BeforeEach
    void open(@TempDir Path temporary) {
        directory = temporary;
        folder = new PackedFolder(() -> directory);
    }

    @Override
    public long entries() {
        return entries.count();
    }

    @Override
    public long storedRecoveryPoint() {
        return recoveryPoint;
    }

    @Override
    public void whileLocked(PackedFolder.Change<?> change) throws IOException {
        beforeLock.make();
        synchronized (promised) {
            change.make();
        }
    }

    @Override
    public boolean hasRoomForFallback(long newBytes) {
        return hasRoomForFallback;
    }

    @Override
    public Closeable claim(Path in, long bytes) throws IOException {
        if (bytes > freeBytes) {
            throw new IOException("no room");
        }
        return () -> {};
    }

    private PackedEntry batch(long id) {
        PackedEntry before = entries.find(id);
        int coordinatorEpoch = before == null ? -1 : before.coordinatorEpoch();
        return new PackedEntry(id, (short) 0, coordinatorEpoch, nowMs, -1, new long[] {0, endOffset++, 0, nowMs});
    }

    private void flood(int producers) {
        List<PackedEntry> added = new ArrayList<>();
        while (added.size() < producers) {
            added.add(batch(nextId++));
        }
        entries = entries.with(added);
    }

    private void write(long id) {
        entries = entries.with(List.of(batch(id)));
    }

    /**
     * Writes a transaction marker, which changes the producer's entry but leaves no offset in it.
     */
    private void marker(long id) {
        endOffset++;
        entries = entries.with(List.of(Entries.committed(id, ++nowMs)));
    }

    private void snapshot() throws IOException {
        Selection selection = new Selection(Entries.inHeap(List.of(), entries), IN_SNAPSHOT, PackedEntry::lastTimeMs);
        folder.write(Listing.snapshot(directory, endOffset), selection, random.nextInt(), false);
        promised.put(endOffset, Entries.of(entries));
    }

    private void roll() throws IOException {
        snapshot();
        folder.sync(endOffset);
        clean();
    }

    private void clean() throws IOException {
        PackedFileCleaner.run(folder, this, this, nowMs, DAY_MS);
    }

    private void deleteSnapshot(long offset) throws IOException {
        synchronized (promised) {
            Files.delete(Listing.snapshot(directory, offset));
            promised.remove(offset);
        }
    }

    private List<PackedEntry> load(long offset) throws Exception {
        synchronized (promised) {
            synchronized (folder) {
                return Stored.load(Listing.snapshot(directory, offset));
            }
        }
    }

    private void assertNothingIsLost() throws Exception {
        for (long offset : promised.keySet()) {
            assertEquals(promised.get(offset), load(offset), "snapshot " + offset);
        }
    }

    private void assertSmall() throws IOException {
        long bytes = 0;
        for (Path file : Listing.of(directory).packed()) {
            bytes += Files.size(file);
        }
        assertTrue(bytes <= 3 * entries.heapBytes(), bytes + " bytes on disk for " + entries.heapBytes());
    }

    @Test
    void after_a_flood_hundreds_of_segments_add_little_although_old_producers_come_back() throws Exception {
        flood(FLOOD);
        for (int segment = 0; segment < 200; segment++) {
            for (int i = 0; i < 10; i++) {
                write(random.nextInt(FLOOD));
            }
            roll();
            promised.keySet().removeIf(offset -> offset % 400 != 10);
        }
        assertSmall();
        assertNothingIsLost();
    }

    /** Like {@link #roll}, in a log whose first segment begins at 0. */
    private void rollSegments(int count) throws IOException {
        for (int segment = 0; segment < count; segment++) {
            if (endOffset == 0) {
                Files.createFile(segment(0));
            }
            flood(1_000);
            Files.createFile(segment(endOffset));
            roll();
        }
    }

    private Path segment(long offset) {
        return directory.resolve(String.format(Locale.ROOT, "%020d.log", offset));
    }

    private List<Long> fullFiles() throws IOException {
        List<Long> offsets = new ArrayList<>();
        for (Path path : Listing.of(directory).packed()) {
            if (PackedFile.open(path).isFull()) {
                offsets.add(Listing.offsetOf(path));
            }
        }
        return offsets.stream().sorted().toList();
    }

    private List<Long> largeSnapshots() {
        return promised.keySet().stream()
                .filter(offset -> Listing.snapshot(directory, offset).toFile().length() > SplitSnapshot.bytesFor(0))
                .toList();
    }

    @Test
    void the_oldest_file_stays_full_however_many_segments_roll() throws Exception {
        rollSegments(5);
        assertEquals(List.of(1_000L, 5_000L), fullFiles());
        assertNothingIsLost();
    }

    @Test
    void the_youngest_older_file_becomes_full_when_retention_reaches_the_fallback() throws Exception {
        rollSegments(5);
        Files.delete(segment(0));
        clean();
        assertEquals(List.of(4_000L, 5_000L), fullFiles());
        assertNothingIsLost();

        Files.delete(Listing.packed(directory, 5_000));
        assertEquals(promised.get(4_000L), load(4_000));
    }

    @Test
    void a_snapshot_that_needs_no_file_spares_the_second_copy() throws Exception {
        rollSegments(1);
        nowMs += DAY_MS / 2;
        rollSegments(3);
        nowMs += DAY_MS / 2;
        clean();
        assertEquals(PackedFile.HEADER_BYTES, Files.size(Listing.packed(directory, 1_000)));
        assertEquals(List.of(1_000L, 4_000L), fullFiles());
    }

    @Test
    void an_expired_snapshot_that_has_lost_its_file_spares_nothing() throws Exception {
        rollSegments(1);
        nowMs += DAY_MS / 2;
        rollSegments(3);
        nowMs += DAY_MS / 2;
        Files.delete(Listing.packed(directory, 1_000));
        clean();
        assertEquals(List.of(3_000L, 4_000L), fullFiles());
    }

    @Test
    void a_cut_snapshot_before_the_newest_is_passed_over_for_the_fallback() throws Exception {
        rollSegments(5);
        Path cut = Listing.snapshot(directory, 4_000);
        Files.write(cut, Arrays.copyOf(Files.readAllBytes(cut), (int) SplitSnapshot.bytesFor(0) + 1));
        Files.delete(segment(0));
        clean();
        assertEquals(List.of(3_000L, 5_000L), fullFiles());
        Files.delete(Listing.packed(directory, 5_000));
        assertEquals(promised.get(3_000L), load(3_000));
    }

    @Test
    void a_damaged_fallback_is_replaced_at_the_next_roll() throws Exception {
        rollSegments(3);
        byte[] bytes = Files.readAllBytes(Listing.packed(directory, 1_000));
        bytes[bytes.length / 2] ^= 1;
        Files.write(Listing.packed(directory, 1_000), bytes);
        rollSegments(1);
        assertEquals(List.of(1_000L, 3_000L, 4_000L), fullFiles());
    }

    @Test
    void the_second_copy_makes_way_on_a_full_disk_and_comes_back() throws Exception {
        rollSegments(3);
        hasRoomForFallback = false;
        clean();
        assertEquals(List.of(3_000L), fullFiles());
        hasRoomForFallback = true;
        clean();
        assertEquals(List.of(2_000L, 3_000L), fullFiles());
        assertNothingIsLost();
    }

    @Test
    void old_snapshots_shrink_except_those_from_which_a_broker_without_the_agent_may_start() throws Exception {
        recoveryPoint = 2_500;
        rollSegments(6);
        assertEquals(List.of(2_000L, 5_000L, 6_000L), largeSnapshots());
        recoveryPoint = 6_000;
        clean();
        assertEquals(List.of(5_000L, 6_000L), largeSnapshots());
        assertEquals(2_000, folder.snapshotAt(2_000).entriesOnlyPacked());
        assertNothingIsLost();
    }

    @Test
    void a_file_that_the_cleaner_has_emptied_waits_for_no_sync() throws Exception {
        rollSegments(2);
        for (int segment = 0; segment < 2; segment++) {
            flood(1_000);
            snapshot();
        }
        recoveryPoint = 2_000;
        nowMs += DAY_MS;
        clean();
        assertEquals(List.of(2_000L, 3_000L, 4_000L), largeSnapshots());
    }

    @Test
    void snapshots_that_wait_for_their_sync_are_not_among_the_two_newest() throws Exception {
        rollSegments(2);
        for (int segment = 0; segment < 2; segment++) {
            flood(1_000);
            snapshot();
        }
        clean();
        assertEquals(List.copyOf(promised.keySet()), largeSnapshots());
    }

    @Test
    void a_shrunk_snapshot_keeps_its_open_transactions_and_its_file_has_the_unpacked_entries() throws Exception {
        flood(1_000);
        PackedEntry open =
                new PackedEntry(nextId++, (short) 0, -1, nowMs, endOffset, new long[] {0, endOffset++, 0, nowMs});
        List<PackedEntry> unpacked = List.of(open, batch(nextId++));
        Selection selection = new Selection(Entries.inHeap(unpacked, entries), IN_SNAPSHOT, PackedEntry::lastTimeMs);
        long offset = endOffset;
        folder.write(Listing.snapshot(directory, offset), selection, 7, true);
        List<PackedEntry> before = load(offset);
        rollSegments(2);
        assertEquals(List.of(open), folder.snapshotAt(offset).entries(entry -> true));
        assertEquals(before, load(offset));
    }

    @Test
    void a_snapshot_whose_file_may_lack_its_entries_stays_as_it_is() throws Exception {
        rollSegments(1);
        Path file = Listing.snapshot(directory, 1_000);
        Link link = KafkaSnapshot.open(file).link();
        Link ofVersion1 = new Link(link.number(), link.entries(), link.newestMs(), false);
        KafkaSnapshot.write(file, ofVersion1, SplitSnapshot.open(file).entries(entry -> true), false);
        rollSegments(3);
        assertEquals(List.of(1_000L, 3_000L, 4_000L), largeSnapshots());
    }

    @Test
    void a_snapshot_that_kafka_deletes_while_it_shrinks_does_not_come_back() throws Exception {
        rollSegments(2);
        beforeLock = () -> Files.deleteIfExists(Listing.snapshot(directory, 1_000));
        rollSegments(1);
        assertEquals(Set.of(2_000L, 3_000L), Listing.of(directory).snapshots());
        assertFalse(Files.exists(Listing.temporary(directory)));
    }

    private void expireAllBut(int newest) {
        entries = entries.without(new PackedEntries.Range(0, nextId - newest - 1), entry -> true);
    }

    @Test
    void expired_files_are_emptied_and_are_deleted_with_their_snapshots() throws Exception {
        for (int segment = 0; segment < 3; segment++) {
            flood(1_000);
            roll();
        }
        nowMs += DAY_MS - 1;
        clean();
        assertNothingIsLost();
        nowMs++;
        Files.write(Listing.packed(directory, promised.firstKey()), new byte[100]);
        clean();
        for (Path file : Listing.of(directory).packed()) {
            assertEquals(PackedFile.HEADER_BYTES, Files.size(file));
        }
        for (long offset : List.copyOf(promised.keySet())) {
            // Read it as a startup with a longer expiration would.
            assertEquals(offset == 1_000 ? 0 : IN_SNAPSHOT, load(offset).size());
            deleteSnapshot(offset);
        }
        clean();
        assertEquals(List.of(), Listing.of(directory).packed());
    }

    @Test
    void one_time_in_the_future_does_not_keep_a_flood_on_the_disk() throws Exception {
        flood(FLOOD);
        long floodMs = nowMs;
        nowMs += 100 * DAY_MS;
        flood(2 * IN_SNAPSHOT);
        nowMs = floodMs;
        roll();
        nowMs += DAY_MS;
        expireAllBut(2 * IN_SNAPSHOT);
        clean();
        assertSmall();
        assertEquals(Entries.of(entries), load(endOffset));
    }

    @Test
    void no_file_relies_on_one_that_is_not_synced() throws Exception {
        flood(1_000);
        roll();
        flood(1);
        snapshot();
        clean();
        Files.delete(Listing.packed(directory, endOffset));
        deleteSnapshot(endOffset);
        assertNothingIsLost();
    }

    @Test
    void the_file_of_a_snapshot_at_the_recovery_point_waits_for_no_flush() throws Exception {
        flood(1_000);
        folder.sync(endOffset);
        snapshot();
        assertFalse(folder.sync(endOffset));
        flood(1);
        snapshot();
        assertTrue(folder.sync(endOffset));
    }

    @Test
    void a_base_survives_a_crash_within_the_swap_of_its_segment() throws Exception {
        for (int segment = 0; segment < 3; segment++) {
            flood(1_000);
            roll();
        }
        Files.createFile(directory.resolve("00000000000000002000.log.swap"));
        PackedFolder.keepThroughSwap(directory);
        // That startup has crashed, too.
        PackedFolder.keepThroughSwap(directory);
        deleteSnapshot(2_000);
        Files.deleteIfExists(Listing.packed(directory, 2_000));
        assertNothingIsLost();
    }

    @Test
    void a_rewrite_without_disk_space_does_not_hold_up_those_that_free_space() throws Exception {
        for (int segment = 0; segment < 2; segment++) {
            flood(1_000);
            roll();
        }
        deleteSnapshot(2_000);
        freeBytes = PackedFile.HEADER_BYTES;
        for (int segment = 0; segment < 2; segment++) {
            flood(1_000);
            assertThrows(IOException.class, this::roll);
        }
        assertEquals(PackedFile.HEADER_BYTES, Files.size(Listing.packed(directory, 3_000)));
        assertNothingIsLost();
    }

    @Test
    void a_closed_directory_stays_as_it_is() throws Exception {
        flood(1_000);
        roll();
        deleteSnapshot(endOffset);
        folder.close();
        clean();
        assertEquals(1, Listing.of(directory).packed().size());
    }

    @Test
    void only_files_of_ours_without_a_use_are_deleted() throws Exception {
        flood(1_000);
        roll();
        Files.createFile(directory.resolve("notes.tollgate"));
        // A crash has torn its file, and the recovery has written it with all entries.
        KafkaSnapshot.write(Listing.snapshot(directory, 9), null, List.of(), false);
        Set<String> kept = Set.of(directory.toFile().list());
        Files.createFile(Listing.packed(directory, 8));
        Files.createFile(Listing.packed(directory, 9));
        Files.createFile(Listing.temporary(directory));
        clean();
        assertEquals(kept, Set.of(directory.toFile().list()));
    }

    /** Three snapshots, of which only the oldest is left. It needs the files of all three. */
    private void leaveOnlyOldestSnapshot() throws IOException {
        for (int segment = 0; segment < 3; segment++) {
            flood(1_000);
            roll();
        }
        deleteSnapshot(2_000);
        deleteSnapshot(3_000);
    }

    @ParameterizedTest
    @CsvSource({
        "00000000000000001000.tollgate, 5",
        "00000000000000002000.tollgate, 5",
        "00000000000000001000.snapshot, 1"
    })
    void nothing_is_deleted_that_a_file_of_a_later_version_may_need(String name, int versionAt) throws Exception {
        leaveOnlyOldestSnapshot();
        Path file = directory.resolve(name);
        byte[] bytes = Files.readAllBytes(file);
        byte[] later = bytes.clone();
        later[versionAt] = 9;
        Files.write(file, later);
        clean();

        Files.write(file, bytes);
        assertNothingIsLost();
    }

    /** The second name is from a run with another locale. */
    @ParameterizedTest
    @ValueSource(strings = {"1k.snapshot", "۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۰۱۰۰۰.snapshot"})
    void nothing_is_deleted_beside_a_snapshot_whose_name_has_an_unknown_form(String name) throws Exception {
        leaveOnlyOldestSnapshot();
        Path renamed = Files.move(Listing.snapshot(directory, 1_000), directory.resolve(name));
        assertThrows(IOException.class, this::clean);

        Files.move(renamed, Listing.snapshot(directory, 1_000));
        assertNothingIsLost();
    }

    @Test
    void an_unreadable_file_makes_way_for_a_new_one_and_is_not_deleted_for_that() throws Exception {
        flood(1_000);
        Files.write(Listing.packed(directory, endOffset), new byte[100]);
        snapshot();
        assertEquals(2, Listing.of(directory).packed().size());
        assertNothingIsLost();
    }

    @Test
    void a_file_of_version_1_stays_until_it_has_expired_and_is_not_missed_then() throws Exception {
        long offset = 300;
        Path file = Listing.packed(directory, offset);
        Block block = new Block(Entries.nonTransactionalOnes(0, 100));
        ByteBuffer bytes = ByteBuffer.allocate(22 + block.bytes().length).put("TGPK".getBytes(US_ASCII));
        bytes.putShort((short) 1).putLong(offset).putInt(block.bytes().length).put(block.bytes());
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.array(), 0, bytes.position());
        Files.write(file, bytes.putInt((int) checksum.getValue()).array());
        Link link = new Link((int) checksum.getValue(), 100, PackedEntry.NONE, false);
        KafkaSnapshot.write(Listing.snapshot(directory, offset), link, List.of(), false);
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        clean();
        assertEquals(Entries.nonTransactionalOnes(0, 100), load(offset));
        nowMs += DAY_MS;
        Files.setLastModifiedTime(file, FileTime.fromMillis(nowMs));
        clean();
        assertEquals(bytes.capacity(), Files.size(file), "a new file is not searched for expired entries");
        nowMs += DAY_MS;
        clean();
        assertEquals(PackedFile.HEADER_BYTES, Files.size(file));
        assertEquals(List.of(), load(offset));
    }

    @Test
    void a_directory_that_kafka_has_just_renamed_is_no_error() throws Exception {
        directory = Files.createDirectory(directory.resolve("orders-0"));
        flood(1_000);
        snapshot();
        Path renamed = Files.move(directory, directory.resolveSibling("orders-0-delete"));
        folder.sync(endOffset);
        clean();
        assertEquals(1, folder.segmentsToRecover());
        directory = renamed;
        assertNothingIsLost();
    }

    /** The cleaner runs all the time on a thread of its own, as on a broker. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void each_snapshot_keeps_its_entries_through_markers_truncations_and_compactions(int seed) throws Exception {
        random = new Random(seed);
        AtomicBoolean isOver = new AtomicBoolean();
        CompletableFuture<Void> cleaning = CompletableFuture.runAsync(() -> cleanUntil(isOver));
        try {
            flood(2_000);
            for (int step = 0; step < 150; step++) {
                anyStep();
            }
        } finally {
            isOver.set(true);
            cleaning.join();
        }
        clean();
        assertNothingIsLost();
        assertEquals(promised.size(), Listing.of(directory).packed().size());
    }

    private void cleanUntil(AtomicBoolean isOver) {
        try {
            while (!isOver.get()) {
                PackedFileCleaner.run(folder, this, this, Entries.NOW_MS, DAY_MS);
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private void anyStep() throws Exception {
        List<Long> offsets = List.copyOf(promised.keySet());
        int dice = offsets.size() < 3 ? 0 : random.nextInt(10);
        if (dice < 7) {
            // Always as many, so that offsets come again after a truncation.
            for (int i = 0; i < 10; i++) {
                long id = random.nextInt(2_200);
                if (random.nextInt(3) == 0) {
                    marker(id);
                } else {
                    write(id);
                }
            }
            snapshot();
            folder.sync(endOffset);
        } else if (dice < 9) {
            endOffset = offsets.get(offsets.size() - 1 - random.nextInt(3));
            for (long offset : offsets.subList(offsets.indexOf(endOffset) + 1, offsets.size())) {
                deleteSnapshot(offset);
            }
            assertEquals(promised.get(endOffset), load(endOffset));
            entries = PackedEntries.EMPTY.with(promised.get(endOffset));
        } else {
            deleteSnapshot(offsets.get(random.nextInt(offsets.size() - 1)));
        }
    }
}
