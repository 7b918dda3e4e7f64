package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** What has hit each packed file of a {@link Disk}. It excuses the loss of that file alone. */
final class HarmedFiles {
    /** A file goes by its snapshot's offset, because the agent may rename it. */
    private record Hit(Path folder, long offset, Excuse cause) {
        static Hit of(Path file, Excuse cause) {
            return new Hit(file.getParent(), Partition.offsetOf(file), cause);
        }
    }

    private final Set<Hit> hits = new HashSet<>();

    /** @param file a packed file or its snapshot. No snapshot needs any other file of the agent */
    void add(Path file, Excuse cause) {
        if (Disk.isPacked(file) || Disk.isSnapshot(file)) {
            hits.add(Hit.of(file, cause));
        }
    }

    /** Only the files that the folder has now. */
    void addAllIn(Path folder, Excuse cause) throws IOException {
        Partition.files(folder, Disk::isPacked).forEach(file -> add(file, cause));
    }

    boolean has(Path file, Excuse cause) {
        return hits.contains(Hit.of(file, cause));
    }

    /** A failed read leaves the file intact. */
    void endStep() {
        hits.removeIf(hit -> hit.cause == Excuse.FAILED_READ);
    }

    void clear() {
        hits.clear();
    }
}
