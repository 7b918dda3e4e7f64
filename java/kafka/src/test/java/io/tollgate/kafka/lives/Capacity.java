package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;

/**
 * Counts the bytes of a nearly full {@link Disk}, in blocks. The disk always has capacity for what
 * Kafka would need without new files of the agent. So a write of Kafka fails only because of those.
 */
final class Capacity {
    private static final int BLOCK_BYTES = 4_096;

    private final Disk disk;
    private final long ofAgentAtFirst;
    /** For snapshots and the agent's files. */
    private long bytes;

    Capacity(Disk disk, long freeBytes) throws IOException {
        this.disk = disk;
        ofAgentAtFirst = used(Disk::isOfAgent);
        bytes = ofAgentAtFirst + used(Disk::isSnapshot) + freeBytes;
    }

    long free() throws IOException {
        return bytes - used(Disk::isSnapshot) - used(Disk::isOfAgent);
    }

    void grow(Path file, long fromBytes, long toBytes) throws IOException {
        long growth = inBlocks(toBytes) - inBlocks(fromBytes);
        if (!Disk.isSnapshot(file) && !Disk.isOfAgent(file) || growth <= free()) {
            return;
        }
        if (Disk.isOfAgent(file) || ofAgentAtFirst + used(Disk::isSnapshot) + growth <= bytes) {
            throw new IOException("No space left on device for " + file);
        }
        bytes += growth - free();
    }

    private long used(Predicate<Path> kind) throws IOException {
        long sum = 0;
        for (Path file : disk.files()) {
            sum += kind.test(file) ? inBlocks(Files.size(file)) : 0;
        }
        return sum;
    }

    private static long inBlocks(long bytes) {
        return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    }
}
