package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * What the disks of a stopped broker say that it needs the agent for.
 *
 * @param evidence a file or a log's directory that shows it, or null if nothing is needed
 */
public record StoredNeeds(Needs needs, Path evidence) {
    /**
     * Reads the file of {@link Needs} on each disk. A split snapshot needs the agent, too, although
     * that file may be gone: the broker can crash just after it is back within the stock limit.
     *
     * @param expirationMs the value of {@code producer.id.expiration.ms}
     */
    public static StoredNeeds read(List<Path> disks, long nowMs, long expirationMs) {
        Needs needs = Needs.NONE;
        Path evidence = null;
        for (Path disk : disks) {
            Needs ofDisk = Needs.read(disk);
            if (!needs.max(ofDisk).equals(needs)) {
                needs = needs.max(ofDisk);
                evidence = disk.resolve(Needs.FILE);
            }
        }
        Path split = needs.entries() ? null : findSplit(disks, nowMs, expirationMs);
        return split == null
                ? new StoredNeeds(needs, evidence)
                : new StoredNeeds(new Needs(true, needs.idHeapBytes()), split);
    }

    /** Returns the directory of a log whose latest snapshot needs its packed file, or null. */
    private static Path findSplit(List<Path> disks, long nowMs, long expirationMs) {
        return disks.stream()
                .filter(disk -> Files.exists(disk.resolve(Disks.FLAG_FILE)))
                .map(disk -> disk.toFile().listFiles(StoredNeeds::isServedLog))
                .flatMap(logs -> logs == null ? null : Arrays.stream(logs))
                .map(File::toPath)
                .filter(log -> needsFile(log, nowMs, expirationMs))
                .findFirst()
                .orElse(null);
    }

    private static boolean isServedLog(File file) {
        return file.isDirectory() && !file.getName().matches(".*-(delete|stray)");
    }

    private static boolean needsFile(Path log, long nowMs, long expirationMs) {
        try {
            SplitSnapshot latest = SplitSnapshot.latestIn(log);
            return latest != null && latest.needsFile(nowMs, expirationMs);
        } catch (IOException e) {
            // Kafka cannot read it either, and fails that disk.
            return false;
        }
    }
}
