package io.tollgate.kafka.hooks;

import static io.tollgate.kafka.hooks.HeapCallbacks.budget;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.heap.snapshot.SnapshotLoads;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.DamagedException;
import io.tollgate.kafka.pack.PackedEntry;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;

/**
 * Called when Kafka writes, reads, syncs or deletes a producer snapshot. Public only because
 * Kafka's package calls it. Writing and reading throw only what Kafka's own code would, for
 * Kafka's own file.
 */
public final class SnapshotCallbacks {
    private SnapshotCallbacks() {}

    /** @return the entries that Kafka is to write; null if the agent has written the snapshot */
    public static Map<?, ?> write(File file, Map<?, ?> entries, boolean sync) throws IOException {
        TrackedLog log = Managers.ownerOf(entries);
        if (log == null) {
            return entries;
        }
        try {
            boolean syncsNow = sync || !InstalledAgent.features().isApplied(Feature.BACKGROUND_SYNC);
            return budget().snapshots().write(log, file.toPath(), syncsNow) ? null : entries;
        } catch (RuntimeException | LinkageError e) {
            budget().addFault(e);
            // This snapshot misses most packed entries, but the log can go on.
            Map<Long, ?> listed =
                    log.state().producers().copy(budget().snapshots().maxListed());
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
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            InstalledAgent.runtime().search.set(budget().loads().begin(log, nowMs));
        }
    }

    public static void hasLoaded() {
        SnapshotLoads.Search search = InstalledAgent.runtime().search.get();
        InstalledAgent.runtime().search.remove();
        if (search != null) {
            search.end();
        }
    }

    /** @return the entries that Kafka still has to add; null if Kafka is to read the snapshot */
    public static List<?> read(File file) throws IOException {
        SnapshotLoads.Search search = InstalledAgent.runtime().search.get();
        if (search == null) {
            return null;
        }
        try {
            List<PackedEntry> open = search.read(file.toPath());
            return open == null ? null : KafkaEntries.fromPacked(open);
        } catch (DamagedException e) {
            throw KafkaEntries.unusableSnapshot("Snapshot is corrupt: " + e.getMessage());
        } catch (RuntimeException | LinkageError e) {
            budget().addFault(e);
            AgentLog.warn("Tollgate has lost packed producers in " + file + ", if it had any: it could not read them ("
                    + e + "). Please report this error");
            return null;
        }
    }

    public static void willFlush(Object manager, long offset) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().disks().flush(log, offset);
        }
    }

    public static void deleted(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().disks().cleanLater(log);
        }
    }

    public static void willClose(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().snapshots().closing(log);
        }
    }
}
