package io.tollgate.kafka.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SplitSnapshotTest {
    private final Random random = new Random(5);

    @TempDir
    private Path folder;

    private Path file(long offset, String suffix) {
        return folder.resolve("%020d.%s".formatted(offset, suffix));
    }

    private SplitSnapshot write(long offset, List<PackedEntry> packed, long most) throws IOException {
        SplitSnapshot.write(
                file(offset, "snapshot"), new Frozen(List.of(), PackedEntries.EMPTY.with(packed)), most, false);
        return SplitSnapshot.open(file(offset, "snapshot"));
    }

    private static List<PackedEntry> load(SplitSnapshot snapshot) throws IOException {
        Map<Long, PackedEntry> entries = new TreeMap<>();
        snapshot.checkSnapshot();
        if (snapshot.isSplit()) {
            snapshot.readPacked(block ->
                    block.entries().forEach(entry -> assertNull(entries.put(entry.producerId(), entry))));
        }
        Consumer<PackedEntry> load = entry -> entries.put(entry.producerId(), entry);
        snapshot.readSnapshot(0, block -> block.entries().forEach(load), load);
        return List.copyOf(entries.values());
    }

    private Set<String> files() {
        return Set.of(folder.toFile().list());
    }

    @Test
    void both_files_together_give_what_one_snapshot_would() throws IOException {
        for (int round = 0; round < 12; round++) {
            List<PackedEntry> unpacked = new ArrayList<>(List.of(Entries.open(77_777, 5)));
            List<PackedEntry> packed = new ArrayList<>();
            for (PackedEntry entry : Entries.extremeOnes(random.nextInt(100, 1_500), random)) {
                // Kafka makes no entry for the ID -1, and no batch has a negative offset.
                if (entry.producerId() != -1 && (entry.batchCount() == 0 || entry.lastOffset() >= 0)) {
                    (random.nextInt(3) == 0 ? unpacked : packed).add(entry);
                }
            }
            Frozen frozen = new Frozen(unpacked, PackedEntries.EMPTY.with(packed));
            long most = round % 3 == 0 ? round / 3 : random.nextLong(frozen.count());
            SplitSnapshot.write(file(1, "snapshot"), frozen, most, false);
            KafkaSnapshot.write(file(2, "snapshot"), null, Entries.of(frozen), false);

            SplitSnapshot split = SplitSnapshot.open(file(1, "snapshot"));
            assertEquals(load(SplitSnapshot.open(file(2, "snapshot"))), load(split));
            long withoutLink = split.entriesInSnapshot() - 1;
            assertTrue(withoutLink <= Math.max(1, most));
            assertEquals(frozen.count(), withoutLink + split.entriesOnlyPacked());
        }
    }

    @Test
    void entries_that_fit_need_no_second_file() throws IOException {
        SplitSnapshot snapshot = write(7, Entries.plainOnes(0, 300), 300);
        assertFalse(snapshot.isSplit());
        assertEquals(Entries.plainOnes(0, 300), load(snapshot));
        assertEquals(Set.of("00000000000000000007.snapshot"), files());
    }

    @Test
    void the_file_of_another_snapshot_is_never_loaded() throws IOException {
        write(7, Entries.plainOnes(0, 300), 10);
        Path stale = Files.copy(file(7, "tollgate"), folder.resolve("stale"));
        // A log was truncated, and has reached the same offset with other records.
        SplitSnapshot sameOffset = write(7, Entries.plainOnes(1, 300), 10);
        SplitSnapshot sameEntries = write(8, Entries.plainOnes(0, 300), 10);
        for (SplitSnapshot snapshot : List.of(sameOffset, sameEntries)) {
            Files.copy(stale, snapshot.packedFile(), StandardCopyOption.REPLACE_EXISTING);
            assertEquals(
                    "it belongs to another snapshot",
                    assertThrows(DamagedException.class, () -> load(snapshot)).getMessage());
        }
    }

    @Test
    void a_damaged_file_gives_no_entry() throws IOException {
        SplitSnapshot snapshot = write(7, Entries.plainOnes(0, 300), 10);
        byte[] bytes = Files.readAllBytes(snapshot.packedFile());
        List<PackedEntry> given = new ArrayList<>();
        for (int round = 0; round < 200; round++) {
            Files.write(snapshot.packedFile(), Damage.to(bytes, 0, random));
            assertTrue(Damage.isFound(1 << 20, () -> snapshot.readPacked(block -> given.addAll(block.entries()))));
        }
        assertEquals(List.of(), given);
    }

    @Test
    void any_bytes_with_the_right_checksum_are_damaged_or_entries() throws IOException {
        Path file = write(7, Entries.plainOnes(0, 140), 10).packedFile();
        byte[] bytes = Files.readAllBytes(file);
        int rounds = 500;
        int found = 0;
        for (int round = 0; round < rounds; round++) {
            byte[] damaged = Damage.to(bytes, round % 2 == 0 ? 14 : 4, random);
            CRC32C checksum = new CRC32C();
            checksum.update(damaged, 0, damaged.length - 4);
            int value = (int) checksum.getValue();
            Files.write(
                    file,
                    ByteBuffer.wrap(damaged).putInt(damaged.length - 4, value).array());
            found += Damage.isFound(1 << 20, () -> PackedFile.read(file, 7, value, block -> {})) ? 1 : 0;
        }
        assertTrue(found > rounds / 2 && found < rounds, found + " were damaged");
    }

    @Test
    void a_later_version_is_named() throws IOException {
        SplitSnapshot snapshot = write(7, Entries.plainOnes(0, 300), 10);
        byte[] bytes = Files.readAllBytes(snapshot.packedFile());
        bytes[5] = 2;
        Files.write(snapshot.packedFile(), bytes);
        assertEquals(
                "it has version 2, and this release reads version 1",
                assertThrows(DamagedException.class, () -> load(snapshot)).getMessage());
    }

    @Test
    void only_packed_files_without_a_snapshot_are_orphans() throws IOException {
        write(7, Entries.plainOnes(0, 20), 10);
        Set<String> kept = Set.of("00000000000000000007.snapshot", "00000000000000000007.tollgate", "notes.tollgate");
        Files.createFile(folder.resolve("notes.tollgate"));
        Files.createFile(file(8, "tollgate"));
        SplitSnapshot.deleteOrphans(folder);
        assertEquals(kept, files());

        Files.createFile(file(9, "tollgate"));
        SplitSnapshot.deletePacked(folder, 9);
        SplitSnapshot.deletePacked(folder, 10);
        assertEquals(kept, files());
    }
}
