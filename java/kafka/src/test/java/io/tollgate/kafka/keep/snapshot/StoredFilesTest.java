package io.tollgate.kafka.keep.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.keep.disk.Needs;
import io.tollgate.kafka.store.block.PackedEntry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that an earlier release wrote. They never change, and every later release loads them. */
class StoredFilesTest {
    private static final Path COMPAT = Path.of("../../tests/compat");

    /**
     * In version 2, the oldest snapshot's file has a base, and that one has a base with another
     * name.
     */
    @ParameterizedTest
    @ValueSource(strings = {"packed-1", "packed-2", "link-2"})
    void the_oldest_snapshot_loads_with_exactly_the_promised_entries(String version) throws Exception {
        Path folder = COMPAT.resolve(version);
        Path file = Listing.snapshot(folder, Listing.of(folder).snapshots().first());
        SplitSnapshot snapshot = SplitSnapshot.open(file);
        Set<Long> inSnapshot = Stored.inSnapshot(snapshot).keySet();
        List<String> loaded = Stored.load(file).stream()
                .map(entry -> line(entry, inSnapshot.contains(entry.producerId()) ? "snapshot" : "packed"))
                .toList();

        List<String> promised = Files.readAllLines(folder.resolve("entries.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        assertEquals(promised, loaded);
        assertEquals(promised.stream().filter(line -> line.endsWith("packed")).count(), snapshot.entriesOnlyPacked());
    }

    @Test
    void only_a_link_of_version_2_lets_its_snapshot_shrink() throws Exception {
        assertFalse(SplitSnapshot.latestIn(COMPAT.resolve("packed-2")).canShrink());
        assertTrue(SplitSnapshot.latestIn(COMPAT.resolve("link-2")).canShrink());
    }

    @Test
    void the_file_of_needs_keeps_its_meaning() {
        assertEquals(new Needs(true, 384 << 20), Needs.read(COMPAT.resolve("required-1")));
    }

    private static String line(PackedEntry entry, String file) {
        assertEquals(entry.lastTimeMs(), entry.ofLastBatch(PackedEntry.TIME, entry.lastTimeMs()));
        return entry.producerId() + " " + entry.epoch() + " " + entry.ofLastBatch(PackedEntry.LAST_SEQUENCE, -1) + " "
                + entry.lastOffset() + " " + entry.ofLastBatch(PackedEntry.OFFSET_DELTA, 0) + " " + entry.lastTimeMs()
                + " " + entry.coordinatorEpoch() + " " + entry.transactionOffset() + " " + file;
    }
}
