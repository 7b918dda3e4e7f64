package io.tollgate.kafka.hooks;

import static io.tollgate.kafka.hooks.HeapCallbacks.BUDGET;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.hooks.HeapCallbacks.MapOwner;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.DamagedException;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Called when Kafka writes, reads or deletes a producer snapshot. Public only because Kafka's
 * package calls it. The methods throw only what Kafka's own code would.
 */
public final class SnapshotCallbacks {
    private record Load(Object manager, long nowMs) {}

    /** Kafka's reader is static, and tools call it, too. This says for which log it reads. */
    private static final ThreadLocal<Load> LOAD = new ThreadLocal<>();

    private SnapshotCallbacks() {}

    /** @return the entries that Kafka is to write; null if the agent has written the snapshot */
    public static Map<?, ?> write(File file, Map<?, ?> entries, boolean sync) throws IOException {
        if (!(entries instanceof ProducerMap<?> map && map.owner() instanceof MapOwner owner)) {
            return entries;
        }
        try {
            return BUDGET.snapshots().write(owner.manager(), file.toPath(), sync) ? null : entries;
        } catch (RuntimeException | LinkageError e) {
            BUDGET.addFault(e);
            // This snapshot misses most packed entries, but the log can go on.
            Map<Object, Object> listed = new HashMap<>();
            entries.forEach(listed::put);
            if (listed.size() < entries.size()) {
                AgentLog.warn("Tollgate has lost packed producers in " + file + ": it could not write them (" + e
                        + "). They are forgotten if Kafka loads this snapshot. Please report this error");
            }
            // Kafka's writer does not truncate the file.
            Files.deleteIfExists(file.toPath());
            return listed;
        }
    }

    public static void willLoad(Object manager, long nowMs) {
        LOAD.set(new Load(manager, nowMs));
    }

    public static void hasLoaded(Object manager) {
        LOAD.remove();
        try {
            BUDGET.snapshots().loaded(manager);
        } catch (Throwable e) {
            BUDGET.addFault(e);
        }
    }

    /** @return the entries that Kafka still has to add; null if Kafka is to read the snapshot */
    public static List<?> read(File file) throws IOException {
        Load load = LOAD.get();
        if (load == null) {
            return null;
        }
        try {
            List<PackedEntry> open = BUDGET.snapshots().read(load.manager, file.toPath(), load.nowMs);
            return open == null ? null : KafkaEntries.fromPacked(open);
        } catch (DamagedException e) {
            throw KafkaEntries.corruptSnapshot(e.getMessage());
        } catch (RuntimeException | LinkageError e) {
            // What was loaded so far is right, and Kafka's entries replace it.
            BUDGET.addFault(e);
            return null;
        }
    }

    public static void deleted(File directory, long offset) {
        try {
            SplitSnapshot.deletePacked(directory.toPath(), offset);
        } catch (IOException e) {
            // The file does no harm without its snapshot, and the next start tries again.
        }
    }

    public static void deletedStrays(File directory) {
        try {
            SplitSnapshot.deleteOrphans(directory.toPath());
        } catch (IOException e) {
            // As above.
        }
    }
}
