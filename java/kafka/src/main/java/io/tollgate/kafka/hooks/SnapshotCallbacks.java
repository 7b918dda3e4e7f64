package io.tollgate.kafka.hooks;

import static io.tollgate.kafka.hooks.HeapCallbacks.budget;

import io.tollgate.kafka.broker.KafkaEntries;
import io.tollgate.kafka.keep.load.SnapshotLoads;
import io.tollgate.kafka.keep.snapshot.PackedFolder;
import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.store.block.DamagedException;
import io.tollgate.kafka.store.block.PackedEntry;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The methods that the hooks call when Kafka writes, reads, syncs or deletes a producer snapshot.
 * The methods are public only because Kafka's packages call them.
 *
 * <p>Unless the log's store has failed, {@link #write} and {@link #read} throw only the exceptions
 * that Kafka's own code could throw for a snapshot file.
 */
public final class SnapshotCallbacks {
    private SnapshotCallbacks() {}

    /**
     * Writes a log's snapshot, unless Kafka's own code can do that.
     *
     * @param sync whether Kafka would sync the file now, and not at the next flush
     * @return the entries that Kafka is to write, or null if Kafka must not write the snapshot: the
     *     agent has written the file, or has left it empty after an internal error
     */
    public static Map<?, ?> write(File file, Map<?, ?> entries, boolean sync) throws IOException {
        TrackedLog log = Managers.ownerOf(entries);
        if (log == null) {
            return entries;
        }
        try {
            budget().loads().replayed(log);
            boolean syncsNow = sync || !InstalledAgent.features().isApplied(Feature.BACKGROUND_SYNC);
            return budget().snapshots().write(log, file.toPath(), syncsNow) ? null : entries;
        } catch (RuntimeException | LinkageError e) {
            if (log.hasFailed()) {
                throw e;
            }
            budget().addFault(e);
            // Empty the file, which may be partly written. Kafka's writer would not truncate it.
            PackedFolder.leaveEmpty(file.toPath());
            if (log.state().producers().packedCount() == 0) {
                return entries;
            }
            // Kafka's writer would unpack all entries at once.
            AgentLog.warn("Tollgate cannot write " + file + " (" + e + "). That snapshot stays empty, so Kafka"
                    + " rebuilds the producers from the log when it needs them. Please report this error");
            return null;
        }
    }

    /** Begins the current thread's search for a usable snapshot of the manager's log. */
    public static void willLoad(Object manager, long startOffset, long nowMs) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            InstalledAgent.runtime().search.set(budget().loads().begin(log, startOffset, nowMs));
        }
    }

    /**
     * Ends the current thread's search for a snapshot, whether or not Kafka has loaded one.
     *
     * @return the offset from which Kafka must replay the log, or {@link SnapshotLoads#NO_REPLAY}
     */
    public static long hasLoaded() {
        SnapshotLoads.Search search = InstalledAgent.runtime().search.get();
        InstalledAgent.runtime().search.remove();
        return search == null ? SnapshotLoads.NO_REPLAY : search.end();
    }

    /**
     * Loads a snapshot as packed entries, unless Kafka's own code is to read the file.
     *
     * @return the entries that Kafka must add itself, or null if Kafka is to read the snapshot
     */
    public static List<?> read(File file) throws IOException {
        SnapshotLoads.Search search = InstalledAgent.runtime().search.get();
        if (search == null) {
            return null;
        }
        try {
            List<PackedEntry> unpacked = search.read(file.toPath());
            return unpacked == null ? null : KafkaEntries.fromPacked(unpacked);
        } catch (DamagedException e) {
            throw KafkaEntries.unusableSnapshot("Snapshot is corrupt: " + e.getMessage());
        } catch (RuntimeException | LinkageError e) {
            if (search.hasStoreFailed()) {
                throw e;
            }
            budget().addFault(e);
            SplitSnapshot snapshot = SplitSnapshot.open(file.toPath());
            if (snapshot == null || !snapshot.isSplit()) {
                return null;
            }
            AgentLog.warn("Tollgate has lost packed producers in " + file + ": it could not read them (" + e
                    + "). Kafka rebuilds them from an older snapshot and the log. Please report this error");
            throw KafkaEntries.unusableSnapshot("Tollgate could not read its packed producers");
        }
    }

    /** Syncs a log's packed files, before Kafka flushes the log up to the given offset. */
    public static void willFlush(Object manager, long offset) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().disks().flush(log, offset);
        }
    }

    /** Schedules the cleaning of a log's packed files, after Kafka has deleted a snapshot. */
    public static void deleted(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().disks().cleanLater(log);
        }
    }

    /** Rewrites a log's latest snapshot if necessary, before Kafka closes the log. */
    public static void willClose(Object manager) {
        TrackedLog log = Managers.logOf(manager);
        if (log != null) {
            budget().snapshots().closing(log);
        }
    }
}
