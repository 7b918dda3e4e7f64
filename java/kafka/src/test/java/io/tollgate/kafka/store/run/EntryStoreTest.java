package io.tollgate.kafka.store.run;

import static io.tollgate.kafka.store.block.Entries.NOW_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tollgate.kafka.keep.snapshot.Listing;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.snapshot.Selection;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.snapshot.Stored;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.map.LastBatches;
import io.tollgate.kafka.store.map.LastBatches.LastBatch;
import io.tollgate.kafka.store.map.ProducerMap;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A map whose packed entries are on disk behaves like one that has them in the heap. */
class EntryStoreTest implements ProducerMap.Codec<PackedEntry>, ProducerMap.Owner {
    private static final long EXPIRATION_MS = 15_000;

    private final RunPool pool = new RunPool();
    private final ProducerMap<PackedEntry> map = new ProducerMap<>(this, this);
    private final EntryStore store = map.store();
    private final TreeMap<Long, PackedEntry> model = new TreeMap<>();
    private long offset;

    @TempDir
    private Path disk;

    @Override
    public PackedEntry toPacked(PackedEntry entry) {
        return entry;
    }

    @Override
    public PackedEntry fromPacked(PackedEntry entry) {
        return entry;
    }

    @Override
    public boolean willUnpack() {
        return true;
    }

    @Override
    public RunPool runPool() {
        return pool;
    }

    @Override
    public int maxListed() {
        return Integer.MAX_VALUE;
    }

    @Override
    public RuntimeException failed(IOException cause) {
        return new StoreException(cause);
    }

    @AfterEach
    void closeFiles() {
        map.clear();
    }

    private long moveAll(List<PackedEntry> entries) throws IOException {
        map.addPacked(entries);
        return map.moveToDisk(Long.MAX_VALUE, disk);
    }

    private long mergeIfDue() throws IOException {
        try (RunMerge merge = store.beginMerge()) {
            if (merge == null) {
                return 0;
            }
            long written = merge.write(disk);
            merge.commit();
            return written;
        }
    }

    private void expire(long nowMs) {
        map.beginExpiry(nowMs, EXPIRATION_MS);
        map.values().removeIf(entry -> entry.isExpired(nowMs, EXPIRATION_MS));
        map.endExpiry();
        model.values().removeIf(entry -> entry.isExpired(nowMs, EXPIRATION_MS));
    }

    /** Writes a split snapshot, and loads the map from it. Returns the adopted file. */
    private Path reload() throws IOException {
        Path file = Listing.snapshot(disk, ++offset);
        new PackedFolder(() -> disk).write(file, new Selection(map.freeze(), 50, PackedEntry::lastTimeMs), 1, false);
        map.clear();
        SplitSnapshot snapshot = SplitSnapshot.open(file);
        if (snapshot.isSplit()) {
            assertTrue(store.adopt(PackedFile.open(Listing.packed(disk, offset)), disk, entry -> true));
        }
        snapshot.readSnapshot(0, block -> map.addBlocks(List.of(block)), entry -> map.addPacked(List.of(entry)));
        model.replaceAll((id, entry) -> entry.asInSnapshot());
        return Listing.packed(disk, offset);
    }

    /** Lets an old or a new producer write. The seed decides how the IDs and entries look. */
    private void write(int seed, Random random, List<Long> ids) {
        long fresh = seed % 3 == 0 ? random.nextLong() >>> 1 : 3L * ids.size() + random.nextInt(50);
        boolean isOld = !ids.isEmpty() && random.nextInt(seed % 2 == 0 ? 5 : 300) == 0;
        long id = isOld ? ids.get(random.nextInt(ids.size())) : fresh;
        ids.add(id);
        assertEquals(model.containsKey(id), map.containsKey(id));
        assertEquals(model.get(id), map.get(id));
        // A client's timestamps can jump, so a newer entry can expire before an older one.
        long timeMs = NOW_MS + ++offset + (random.nextInt(2_000) == 0 ? random.nextInt(60_000) - 30_000 : 0);
        long[] batches = seed % 4 == 1 && random.nextInt(50) == 0
                ? new long[] {0, offset - 1, 0, timeMs - 1, 1, offset, 0, timeMs}
                : new long[] {0, offset, 0, timeMs};
        int coordinatorEpoch = seed == 7 || seed % 4 == 2 && random.nextInt(50) == 0 ? 3 : -1;
        PackedEntry entry = new PackedEntry(id, (short) 0, coordinatorEpoch, timeMs, -1, batches);
        assertEquals(model.put(id, entry), map.put(id, entry));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void it_equals_a_model_through_moves_merges_expiry_and_restarts(int seed) throws IOException {
        Random random = new Random(seed);
        List<Long> ids = new ArrayList<>();
        List<RunMerge> merges = new ArrayList<>();
        int committed = 0;
        for (int step = 0; step < 70 || committed < 2; step++) {
            for (int i = random.nextInt(1_500); i > 0; i--) {
                write(seed, random, ids);
            }
            map.pack(random.nextInt(3_000));
            map.moveToDisk(random.nextInt(30_000), disk);
            if (!merges.isEmpty() && random.nextBoolean()) {
                try (RunMerge merge = merges.remove(random.nextInt(merges.size()))) {
                    committed += merge.write(disk) > 0 ? 1 : 0;
                    write(seed, random, ids);
                    merge.commit();
                }
            }
            Stream.ofNullable(store.beginMerge()).forEach(merges::add);
            switch (random.nextInt(24)) {
                case 0, 1 -> expire(NOW_MS + offset);
                case 2, 3 -> store.sweepNext();
                case 4 -> reload();
                case 5 -> assertEquals(model, new HashMap<>(map));
                case 6, 7 -> assertLastBatches(ids);
                default -> assertTrue(map.size() >= model.size());
            }
        }
        assertEquals(List.copyOf(model.values()), Entries.of(map.freeze()));
        assertEquals(model.size(), map.size());
        assertTrue(store.entries() > 1_000, store.entries() + " entries");
    }

    private void assertLastBatches(List<Long> ids) {
        LastBatches batches = map.lastBatches(this);
        ids.forEach(id -> assertEquals(LastBatch.of(model.get(id)), batches.find(id)));
    }

    @Test
    void a_merge_repeats_the_removals_and_the_expiry_that_it_has_missed() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 20_000));
        moveAll(Entries.nonTransactionalOnes(20_000, 21_000));
        moveAll(List.of(Entries.committed(50_000, 1), Entries.committed(50_001, NOW_MS)));
        try (RunMerge merge = store.beginMerge()) {
            map.remove(1L);
            merge.write(disk);
            map.remove(2L);
            expire(NOW_MS);
            merge.commit();
        }
        assertEquals(1, store.runs());
        assertEquals(
                List.of(0L, 3L, 50_001L),
                Stream.of(0L, 1L, 2L, 3L, 50_000L, 50_001L)
                        .filter(map::containsKey)
                        .toList());
    }

    @Test
    void the_runs_and_the_rewrites_grow_with_the_logarithm_of_the_entries() throws IOException {
        long written = 0;
        for (int move = 0; move < 64; move++) {
            written += moveAll(Entries.nonTransactionalOnes(move * 20_000L, 20_000)) + mergeIfDue();
            assertTrue(store.runs() <= 7, store.runs() + " runs");
        }
        assertTrue(written <= 7 * store.fileBytes(), written + " bytes written for " + store.fileBytes());
        assertTrue(store.indexBytes() < store.fileBytes() / 50, store.indexBytes() + " bytes of index");
    }

    @Test
    void a_small_store_has_one_file_until_it_is_cleared() throws IOException {
        Files.write(disk.resolve("tollgate.scratch"), new byte[100]);
        for (int move = 0; move < 20; move++) {
            moveAll(Entries.nonTransactionalOnes(move * 100L, 100));
        }
        assertEquals(1, store.runs());
        assertEquals(1, disk.toFile().list().length);
        map.clear();
        assertEquals(List.of(), List.of(disk.toFile().list()));
    }

    @Test
    void a_load_copies_the_entries_if_the_disk_takes_no_link() throws Exception {
        moveAll(Entries.nonTransactionalOnes(0, 1_000));
        reload();
        Path snapshot = Listing.snapshot(disk, offset);
        assertEquals(Stored.load(snapshot), Stored.load(snapshot, disk.resolve("missing")));
    }

    @Test
    void entries_that_cannot_be_written_stay_in_the_heap() {
        map.addPacked(Entries.nonTransactionalOnes(0, 1_000));
        assertThrows(IOException.class, () -> map.moveToDisk(Long.MAX_VALUE, disk.resolve("missing")));
        assertEquals(Entries.nonTransactionalOnes(0, 1_000), Entries.of(map.packed()));
        assertEquals(0, store.runs());
    }

    @Test
    void a_damaged_file_never_means_that_there_is_no_entry() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 1_000));
        Path adopted = reload();
        byte[] whole = Files.readAllBytes(adopted);
        try (RandomAccessFile file = new RandomAccessFile(adopted.toFile(), "rw")) {
            file.seek(whole.length / 2);
            file.write(~whole[whole.length / 2]);
            assertEachReadFails();
            file.setLength(whole.length / 2);
            assertEachReadFails();
            file.seek(0);
            file.write(whole);
        }
        assertEquals(Entries.nonTransactional(5, 5), map.get(5L));
    }

    private void assertEachReadFails() {
        assertThrows(StoreException.class, () -> map.get(5L));
        assertThrows(StoreException.class, () -> map.containsKey(5L));
        assertThrows(StoreException.class, () -> map.put(5L, Entries.nonTransactional(5, 9)));
        assertThrows(StoreException.class, () -> map.lastBatches(this).find(5));
        assertThrows(StoreException.class, () -> new HashMap<>(map));
    }

    @Test
    void a_lookup_allocates_far_less_than_it_reads() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 20_000));
        map.containsKey(0L);
        int lookups = 10_000;
        long before = allocatedBytes();
        for (long id = 0; id < lookups; id++) {
            assertTrue(map.containsKey(id));
        }
        long bytes = (allocatedBytes() - before) / lookups;
        assertTrue(bytes < Extent.TARGET_BYTES / 2, bytes + " bytes for each lookup");
    }

    @Test
    void a_sweep_creates_no_object_for_an_entry() throws IOException {
        int entries = 100_000;
        moveAll(LongStream.range(0, entries)
                .mapToObj(id -> Entries.committed(id, id % 100 == 0 ? 1 : NOW_MS))
                .toList());
        expire(NOW_MS);
        assertTrue(store.sweepNext());
        long before = allocatedBytes();
        map.freeze();
        long bytes = (allocatedBytes() - before) / entries;
        assertEquals(entries - entries / 100, store.entries());
        assertTrue(bytes < 32, bytes + " bytes for each entry");
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }

    @Test
    void a_producer_without_an_entry_is_not_looked_up_on_disk_again() throws IOException {
        moveAll(List.of(Entries.nonTransactional(0, 0), Entries.nonTransactional(1_000, 1)));
        LongStream.range(1, 100).forEach(id -> assertNull(map.get(id)));
        // Each read fails from here on.
        store.close();
        LongStream.range(1, 100).forEach(id -> assertNull(map.get(id)));
        assertThrows(StoreException.class, () -> map.get(100L));
    }

    @Test
    void a_miss_holds_only_for_its_own_store_and_until_that_gains_entries() throws IOException {
        ProducerMap<PackedEntry> other = new ProducerMap<>(this, this);
        other.addPacked(Entries.nonTransactionalOnes(0, 10));
        other.moveToDisk(Long.MAX_VALUE, disk);
        moveAll(List.of(Entries.nonTransactional(0, 0), Entries.nonTransactional(9, 9)));
        assertFalse(map.containsKey(5L));
        assertTrue(other.containsKey(5L));
        other.clear();
        moveAll(Entries.nonTransactionalOnes(5, 1));
        assertTrue(map.containsKey(5L));
    }

    @Test
    void a_closed_store_fails_its_lookups() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 1_000));
        store.close();
        assertInstanceOf(
                ClosedChannelException.class,
                assertThrows(StoreException.class, () -> map.get(5L)).getCause());
    }

    @Test
    void an_adopted_file_outlives_its_name_and_an_interrupt() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 1_000));
        Files.delete(reload());
        Thread.currentThread().interrupt();
        try {
            assertNotNull(map.get(5L));
            assertNotNull(map.get(6L));
        } finally {
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void one_time_in_the_future_keeps_neither_the_count_nor_the_file_of_a_flood() throws IOException {
        List<PackedEntry> entries = new ArrayList<>();
        for (int id = 0; id < 50_000; id++) {
            entries.add(Entries.committed(id, id % 500 == 0 ? 2 * NOW_MS : 1));
        }
        long before = moveAll(entries);
        expire(NOW_MS);
        assertNull(map.get(1L));
        while (store.sweepNext()) {
            assertTrue(store.entries() >= 100);
        }
        assertEquals(100, map.size());
        mergeIfDue();
        assertTrue(store.fileBytes() < before / 100, store.fileBytes() + " bytes");
    }

    @Test
    void an_entry_that_expires_takes_no_later_one_with_it() throws IOException {
        moveAll(List.of(Entries.committed(1, 5), Entries.committed(2, NOW_MS)));
        expire(NOW_MS);
        moveAll(List.of(Entries.committed(3, 5)));
        assertFalse(map.containsKey(1L));
        assertTrue(map.containsKey(3L));
    }

    @Test
    void the_log_cleaner_finds_an_entry_that_has_left_the_disk_since_it_asked() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 100));
        LastBatches batches = map.lastBatches(this);
        map.get(5L);
        moveAll(Entries.nonTransactionalOnes(100, 100));
        assertEquals(new LastBatch((short) 0, 5), batches.find(5));
        assertEquals(new LastBatch((short) 0, 6), batches.find(6));
        assertNull(batches.find(200));
    }

    @Test
    void the_log_cleaner_reads_the_disk_without_the_lock_of_the_log() throws Exception {
        moveAll(Entries.nonTransactionalOnes(0, 100));
        LastBatches batches = map.lastBatches(this);
        synchronized (this) {
            assertEquals(
                    new LastBatch((short) 0, 5),
                    CompletableFuture.supplyAsync(() -> batches.find(5)).get(1, TimeUnit.MINUTES));
        }
    }

    @Test
    void the_log_cleaner_finds_each_entry_although_merges_close_its_files() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 20_000));
        moveAll(Entries.nonTransactionalOnes(20_000, 21_000));
        LastBatches batches = map.lastBatches(this);
        for (long id = 0; id < 41_000; id++) {
            if (id == 10_000) {
                assertTrue(mergeIfDue() > 0);
                map.get(30_000L);
            }
            assertEquals(new LastBatch((short) 0, id), batches.find(id));
        }
    }

    @Test
    void the_log_cleaner_fails_on_a_closed_store() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 100));
        LastBatches batches = map.lastBatches(this);
        store.close();
        assertThrows(StoreException.class, () -> batches.find(5));
        assertThrows(StoreException.class, () -> batches.find(5));
    }

    @Test
    void a_replay_does_not_read_the_part_of_an_adopted_file_that_a_truncation_has_removed() throws IOException {
        moveAll(Entries.nonTransactionalOnes(0, 20_000));
        Path file = reload();
        long wholeBytes = store.fileBytes();
        map.clear();
        store.adopt(PackedFile.open(file), disk, entry -> entry.existedAt(5_000));
        assertEquals(wholeBytes, store.fileBytes());
        try (RandomAccessFile cut = new RandomAccessFile(file.toFile(), "rw")) {
            // A read of the second half fails from here on.
            cut.setLength(cut.length() / 2);
        }
        for (long id = 0; id < 20_000; id++) {
            assertEquals(id < 5_000, map.containsKey(id));
        }
    }

    @Test
    void the_producer_ids_of_overlapping_runs_come_once_although_a_merge_intervenes() throws IOException {
        for (int run = 0; run < 2; run++) {
            int remainder = run;
            moveAll(Entries.nonTransactionalOnes(0, 50_000 + 5_000 * run).stream()
                    .filter(entry -> entry.producerId() % 2 == remainder)
                    .toList());
        }
        List<Long> ids = new ArrayList<>();
        assertEquals(2, store.runs());
        for (var groups = store.producerIds(); groups.hasNext(); ) {
            Arrays.stream(groups.next()).sorted().forEach(ids::add);
            if (ids.size() > 20_000) {
                mergeIfDue();
            }
        }
        assertEquals(1, store.runs());
        assertEquals(
                Entries.of(map.freeze()).stream().map(PackedEntry::producerId).toList(), ids);
    }

    @Test
    void kafkas_snapshot_gets_the_newest_entries_from_the_disk() throws IOException {
        List<PackedEntry> entries = new ArrayList<>(Entries.nonTransactionalOnes(0, 50_000));
        entries.set(3, Entries.nonTransactional(3, 50_000));
        entries.set(4, Entries.committed(4, 50_001));
        moveAll(entries);
        List<PackedEntry> expected = new ArrayList<>(entries.subList(3, 5));
        expected.addAll(entries.subList(49_902, 50_000));
        assertEquals(
                expected,
                new Selection(map.freeze(), 100, PackedEntry::rank)
                        .chosen().stream().sorted(PackedEntry.BY_ID).toList());
    }
}
