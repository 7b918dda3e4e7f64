package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.Entries;
import io.tollgate.kafka.store.block.PackedEntry;
import io.tollgate.kafka.store.file.FileId;
import io.tollgate.kafka.store.file.PackedFile;
import io.tollgate.kafka.store.file.PackedFileReader;
import io.tollgate.kafka.store.map.ImmutableEntries;
import io.tollgate.kafka.store.map.PackedEntries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SplitSnapshotTest {
    private final Random random = new Random(5);

    @TempDir
    private Path folder;

    private Path file(long offset, String suffix) {
        return folder.resolve("%020d.%s".formatted(offset, suffix));
    }

    private Path write(long offset, List<PackedEntry> packed, long maxEntries) throws IOException {
        return write(offset, Entries.inHeap(List.of(), PackedEntries.EMPTY.with(packed)), maxEntries);
    }

    private Path write(long offset, ImmutableEntries entries, long maxEntries) throws IOException {
        Path snapshot = file(offset, "snapshot");
        new PackedFolder(() -> folder)
                .write(snapshot, new Selection(entries, maxEntries, PackedEntry::lastTimeMs), random.nextInt(), false);
        return snapshot;
    }

    private static String whyUnusable(Path snapshot) {
        return assertThrows(UnusableFileException.class, () -> Stored.load(snapshot))
                .getMessage();
    }

    private Set<String> files() {
        return Set.of(folder.toFile().list());
    }

    @Test
    void both_files_together_give_what_one_snapshot_would() throws Exception {
        for (int round = 0; round < 12; round++) {
            List<PackedEntry> unpacked = new ArrayList<>(List.of(Entries.open(77_777, 5)));
            List<PackedEntry> packed = new ArrayList<>();
            for (PackedEntry entry : Entries.extremeOnes(random.nextInt(100, 1_500), random)) {
                // Kafka makes no entry for the ID -1, and no batch has a negative offset.
                if (entry.producerId() != -1 && (entry.batchCount() == 0 || entry.lastOffset() >= 0)) {
                    (random.nextInt(3) == 0 ? unpacked : packed).add(entry);
                }
            }
            ImmutableEntries immutable = Entries.inHeap(unpacked, PackedEntries.EMPTY.with(packed));
            long maxEntries = round % 3 == 0 ? round / 3 : random.nextLong(immutable.count());
            write(1, immutable, maxEntries);
            new PackedFolder(() -> folder).writeWhole(file(2, "snapshot"), immutable, false);

            SplitSnapshot split = SplitSnapshot.open(file(1, "snapshot"));
            assertEquals(Stored.load(file(2, "snapshot")), Stored.load(file(1, "snapshot")));
            assertEquals(immutable.count(), Stored.load(file(1, "snapshot")).size());
            long withoutLink = split.entriesInSnapshot() - 1;
            assertTrue(withoutLink <= Math.max(1, maxEntries));
            assertEquals(immutable.count(), withoutLink + split.entriesOnlyPacked());
        }
    }

    @Test
    void entries_that_fit_need_no_second_file() throws Exception {
        assertEquals(
                Entries.nonTransactionalOnes(0, 300), Stored.load(write(7, Entries.nonTransactionalOnes(0, 300), 300)));
        assertEquals(Set.of("00000000000000000007.snapshot"), files());
    }

    @Test
    void the_file_of_another_snapshot_is_never_loaded() throws IOException {
        write(7, Entries.nonTransactionalOnes(0, 300), 10);
        Path stale = Files.copy(file(7, "tollgate"), folder.resolve("stale"));
        // A log was truncated, and has reached the same offset with other records.
        write(7, Entries.nonTransactionalOnes(1, 300), 10);
        write(8, Entries.nonTransactionalOnes(0, 300), 10);
        for (long offset : List.of(7L, 8L)) {
            Files.copy(stale, file(offset, "tollgate"), StandardCopyOption.REPLACE_EXISTING);
            assertEquals("it belongs to another snapshot", whyUnusable(file(offset, "snapshot")));
        }
    }

    @Test
    void a_damaged_file_gives_no_entry() throws IOException {
        SplitSnapshot snapshot = SplitSnapshot.open(write(7, Entries.nonTransactionalOnes(0, 300), 10));
        byte[] bytes = Files.readAllBytes(file(7, "tollgate"));
        Stored given = new Stored();
        for (int round = 0; round < 400; round++) {
            Files.write(file(7, "tollgate"), Damage.to(bytes, 0, random));
            assertThrows(UnusableFileException.class, () -> new Chains(folder).read(snapshot, given));
        }
        assertEquals(Map.of(), given.entries);
    }

    @Test
    void any_blocks_with_the_right_checksum_are_damaged_or_entries() throws IOException {
        write(7, Entries.nonTransactionalOnes(0, 140), 10);
        Path path = file(7, "tollgate");
        byte[] bytes = Files.readAllBytes(path);
        int rounds = 500;
        int found = 0;
        for (int round = 0; round < rounds; round++) {
            byte[] damaged = Damage.to(bytes, PackedFile.HEADER_BYTES, random);
            Files.write(path, damaged);
            long bodyBytes = damaged.length - PackedFile.HEADER_BYTES;
            PackedFile file = new PackedFile(path, 2, new FileId(7, 0), null, 0, 0, bodyBytes, 0);
            found += Damage.isFound(1 << 20, () -> readAll(file)) ? 1 : 0;
        }
        assertTrue(found > rounds / 2 && found < rounds, found + " were damaged");
    }

    private static void readAll(PackedFile file) throws IOException {
        try (PackedFileReader in = new PackedFileReader(file)) {
            while (in.takeBlock() != null) {
                // It only has to get to the end.
            }
        }
    }

    @Test
    void a_later_version_is_not_called_damaged() throws IOException {
        Path snapshot = write(7, Entries.nonTransactionalOnes(0, 300), 10);
        byte[] bytes = Files.readAllBytes(file(7, "tollgate"));
        bytes[5] = 3;
        Files.write(file(7, "tollgate"), bytes);
        assertEquals(
                "a newer Tollgate has written it: it has version 3, and this release reads versions 1 to 2",
                whyUnusable(snapshot));
    }

    @Test
    void version_0_is_damage_and_no_later_version() throws IOException {
        Path snapshot = write(7, Entries.nonTransactionalOnes(0, 300), 10);
        byte[] bytes = Files.readAllBytes(file(7, "tollgate"));
        bytes[5] = 0;
        Files.write(file(7, "tollgate"), bytes);
        assertEquals("it has version 0", whyUnusable(snapshot));
    }

    @Test
    void a_file_that_is_its_own_base_does_not_hang_a_load() throws IOException {
        Path snapshot = write(7, Entries.nonTransactionalOnes(0, 300), 10);
        FileId id = SplitSnapshot.open(snapshot).fileId();
        Path path = file(7, "tollgate");
        Files.write(path, new PackedFile(path, 2, id, id, 0, 0, 0, 0).header().array());
        assertEquals("its base is not newer than itself", whyUnusable(snapshot));
    }

    @Test
    void nor_does_a_file_that_is_cut_short_after_its_header_was_read() throws IOException {
        write(7, Entries.nonTransactionalOnes(0, 300), 10);
        PackedFile file = PackedFile.open(file(7, "tollgate"));
        Files.write(file.path(), file.header().array());
        assertThrows(DamagedException.class, file::check);
    }

    @Test
    void a_snapshot_keeps_its_entries_if_the_last_step_of_replacing_it_fails() throws Exception {
        List<PackedEntry> entries = Entries.nonTransactionalOnes(0, 300);
        Path path = write(7, entries, 10);
        Selection larger = new Selection(Entries.inHeap(entries, PackedEntries.EMPTY), 100, PackedEntry::lastTimeMs);
        // No file can be renamed over a directory.
        Path aside = Files.move(path, folder.resolve("aside"));
        Files.createDirectory(path);
        assertThrows(IOException.class, () -> new PackedFolder(() -> folder).replace(7, larger, 1));
        Files.move(aside, path, StandardCopyOption.REPLACE_EXISTING);
        assertEquals(entries, Stored.load(path));
        assertTrue(Files.notExists(Listing.temporary(folder)));
    }
}
