package io.tollgate.kafka.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Files that an earlier release wrote. They never change, and every later release loads them. */
class StoredFilesTest {
    private static final Path FOLDER = Path.of("../../tests/compat/packed-1");

    @Test
    void version_1_loads_with_exactly_the_promised_entries() throws IOException {
        SplitSnapshot snapshot = SplitSnapshot.open(snapshotFile());
        snapshot.checkSnapshot();
        Map<Long, String> loaded = new TreeMap<>();
        snapshot.readPacked(block ->
                block.entries().forEach(entry -> loaded.put(entry.producerId(), line(entry, "packed"))));
        Consumer<PackedEntry> load = entry -> loaded.put(entry.producerId(), line(entry, "snapshot"));
        snapshot.readSnapshot(0, block -> block.entries().forEach(load), load);

        List<String> promised = Files.readAllLines(FOLDER.resolve("entries.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        assertEquals(promised, List.copyOf(loaded.values()));
        assertEquals(promised.stream().filter(line -> line.endsWith("packed")).count(), snapshot.entriesOnlyPacked());
    }

    private static Path snapshotFile() throws IOException {
        try (Stream<Path> files = Files.list(FOLDER)) {
            return files.filter(file -> file.toString().endsWith(".snapshot"))
                    .findAny()
                    .orElseThrow();
        }
    }

    private static String line(PackedEntry entry, String file) {
        assertEquals(entry.lastTimeMs(), entry.ofLastBatch(PackedEntry.TIME, entry.lastTimeMs()));
        return entry.producerId() + " " + entry.epoch() + " " + entry.ofLastBatch(PackedEntry.LAST_SEQUENCE, -1) + " "
                + entry.lastOffset() + " " + entry.ofLastBatch(PackedEntry.OFFSET_DELTA, 0) + " " + entry.lastTimeMs()
                + " " + entry.coordinatorEpoch() + " " + entry.transactionOffset() + " " + file;
    }
}
