package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Counts the bytes of one nearly full log directory of a {@link Disk}, in blocks. It always has
 * capacity for what Kafka would need without new files of the agent. So a write of Kafka fails only
 * because of those.
 */
final class Capacity {
    private static final int BLOCK_BYTES = 4_096;

    private final Disk disk;
    private final Path logDir;

    /** The agent's files at first, and those with which a roll or a stop has saved a snapshot. */
    private long allowedToAgent;
    /** For snapshots and the agent's files. */
    private long bytes;

    Capacity(Disk disk, Path logDir, long freeBytes) throws IOException {
        this.logDir = logDir;
        this.disk = disk;
        allowedToAgent = usedByAgent();
        bytes = allowedToAgent + used(Disk::isSnapshot) + freeBytes;
    }

    boolean has(Path file) {
        return file.startsWith(logDir);
    }

    long free() throws IOException {
        return bytes - used(Disk::isSnapshot) - usedByAgent();
    }

    void grow(Path file, long fromBytes, long toBytes) throws IOException {
        long growth = inBlocks(toBytes) - inBlocks(fromBytes);
        if (!Disk.isSnapshot(file) && !Disk.isOfAgent(file) || growth <= free()) {
            allowedToAgent += Disk.isPacked(file) && !disk.isLoading ? Math.max(0, growth) : 0;
            return;
        }
        if (Disk.isOfAgent(file) || allowedToAgent + used(Disk::isSnapshot) + growth <= bytes) {
            throw new IOException("No space left on device for " + file);
        }
        bytes += growth - free();
    }

    private long usedByAgent() throws IOException {
        return used(Disk::isOfAgent);
    }

    private long used(Predicate<Path> kind) throws IOException {
        long sum = 0;
        for (Path file : disk.files()) {
            sum += has(file) && kind.test(file) && !Disk.isSecondName(file) ? inBlocks(Files.size(file)) : 0;
        }
        return sum;
    }

    private static long inBlocks(long bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }
}
