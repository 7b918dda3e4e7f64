package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/** One of Kafka's {@code log.dirs} for {@link FakeLog}s: a real folder, which a test can break. */
public final class FakeDisk implements AutoCloseable {
    /** The disk of all logs that have no other. */
    static final Path SHARED = newFolder();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(SHARED.toFile())));
    }

    /** What it has left, if it comes from {@link SimulatedBroker#addDisk}. */
    public volatile LongSupplier freeBytes = () -> Long.MAX_VALUE;

    private final Path root = newFolder();

    private static Path newFolder() {
        return assertDoesNotThrow(() -> Files.createTempDirectory(fastFolder(), "disk"));
    }

    /** Returns a folder in memory if there is one, because the agent syncs some of its files. */
    public static Path fastFolder() {
        Path memory = Path.of("/dev/shm");
        return Files.isWritable(memory) ? memory : Path.of(System.getProperty("java.io.tmpdir"));
    }

    boolean has(Path directory) {
        return directory.startsWith(root);
    }

    /** Gives a log a directory on this disk. */
    public void add(FakeLog log) {
        String name = log.topic() + "-" + log.partition();
        log.directory = root.resolve(name);
        assertDoesNotThrow(() -> Files.createDirectory(root.resolve(name)));
    }

    /**
     * Lets each new file of the store fail, or work again. The others stay readable. For a full
     * disk, set {@link FakeMachine#freeBytes}.
     */
    public void setFailing(boolean isFailing) {
        Path scratch = root.resolve("tollgate.scratch");
        if (isFailing) {
            assertDoesNotThrow(() -> Files.createDirectories(scratch.resolve("obstacle")));
        } else {
            delete(scratch.toFile());
        }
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
        assertDoesNotThrow(() -> Files.deleteIfExists(file.toPath()));
    }
}
