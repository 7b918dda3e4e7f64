package io.tollgate.kafka.heap.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;

/** A log directory for {@link FakeLog}s, with Kafka's files of the topic ID and leader epochs. */
public final class FakeDisk implements AutoCloseable {
    private final Path root = assertDoesNotThrow(() -> Files.createTempDirectory(fastFolder(), "disk"));
    /** The start offset of each leader epoch, by log. */
    private final Map<FakeLog, NavigableMap<Integer, Long>> epochs = new HashMap<>();

    /** Returns a folder in memory if there is one, because the agent syncs some of its files. */
    public static Path fastFolder() {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory) ? memory : Path.of(System.getProperty("java.io.tmpdir"));
    }

    /** Gives an empty log a directory. The log then keeps its records, for a replay. */
    public void add(FakeLog log) {
        log.directory = root.resolve(log.topic() + "-" + log.partition());
        log.records = new ArrayList<>();
        assertDoesNotThrow(() -> Files.createDirectory(log.directory));
        newTopicId(log);
        epochs.put(log, new TreeMap<>());
        newEpoch(log);
    }

    public void newTopicId(FakeLog log) {
        write(log, "partition.metadata", "version: 0\ntopic_id: " + UUID.randomUUID());
    }

    /** Begins the next leader epoch at the log's end. It replaces those that have no records. */
    public void newEpoch(FakeLog log) {
        NavigableMap<Integer, Long> starts = epochs.get(log);
        starts.values().removeIf(start -> start >= log.endOffset);
        starts.put(++log.leaderEpoch, log.endOffset);
        StringBuilder text = new StringBuilder("0\n" + starts.size() + "\n");
        starts.forEach((epoch, start) -> text.append(epoch + " " + start + "\n"));
        write(log, "leader-epoch-checkpoint", text);
    }

    private static void write(FakeLog log, String name, CharSequence text) {
        assertDoesNotThrow(() -> Files.writeString(log.directory.resolve(name), text));
    }

    @Override
    public void close() {
        delete(root.toFile());
    }

    private static void delete(File file) {
        if (file.isDirectory()) {
            for (File child : file.listFiles()) {
                delete(child);
            }
        }
        assertDoesNotThrow(() -> Files.delete(file.toPath()));
    }
}
