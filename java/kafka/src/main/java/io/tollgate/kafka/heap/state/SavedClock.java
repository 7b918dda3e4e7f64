package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * The copy of one log's {@link IdleClock} on disk, in an {@link IdleFile}.
 *
 * <p>A log has that file from when it first forgets an entry, until Kafka has expired all that it
 * forgot. Other logs have none, so their entries count as active during startup, and outlast the
 * forgotten entries that a replay brings back.
 *
 * <p>Only the background thread and {@link #close} take this object's monitor, so no append waits
 * for the file.
 */
public final class SavedClock {
    private static final long NO_FILE = Long.MIN_VALUE;

    /** Kafka renames a log's directory when its partition moves or is deleted. */
    private final Supplier<Path> directory;

    private final Supplier<List<OffsetSample>> samples;

    /** When the log last forgot an entry, by the wall clock; or {@link #NO_FILE}. */
    private volatile long forgotWallMs = NO_FILE;
    /** Whether the clock has changed since the latest save. */
    private volatile boolean isDirty;
    /** Guarded by this object's monitor. */
    private boolean isClosed;

    /** @param samples returns {@link IdleClock#save} of the log's clock */
    SavedClock(Supplier<Path> directory, Supplier<List<OffsetSample>> samples) {
        this.directory = directory;
        this.samples = samples;
    }

    public Path file() {
        return directory.get().resolve(IdleFile.NAME);
    }

    /** Returns the saved marks, lowered so that they cover no record that was written later. */
    List<OffsetSample> load() throws IOException {
        if (!Files.exists(file())) {
            return List.of();
        }
        // If the file is unusable, it counts as expired, and the next save deletes it.
        forgotWallMs = 0;
        IdleFile saved = IdleFile.read(file());
        long validOffset = saved.identity().firstLaterOffset(directory.get());
        forgotWallMs = saved.forgotWallMs();
        return saved.samples().stream().map(sample -> sample.upTo(validOffset)).toList();
    }

    public void noteForgetting(long wallMs) {
        forgotWallMs = wallMs;
    }

    void noteChange() {
        isDirty = true;
    }

    /** Whether the log needs the file, and its clock has changed since the latest save. */
    public boolean isDue() {
        return isDirty && forgotWallMs != NO_FILE;
    }

    /** Whether Kafka has expired the entries that the log has forgotten. */
    public boolean isExpired(long wallMs, long expirationMs) {
        return wallMs - forgotWallMs >= expirationMs;
    }

    /** Call it before a save or a deletion, so that one that fails waits for the next change. */
    public void clearDue() {
        isDirty = false;
    }

    public synchronized void save() throws IOException {
        Path folder = directory.get();
        // Before the marks are read. An identity from after a truncation would make older marks
        // valid for the new records.
        LogIdentity identity = LogIdentity.of(folder);
        // After a rename, the old name may be that of a new topic's log.
        if (!isClosed && folder.equals(directory.get())) {
            new IdleFile(identity, forgotWallMs, samples.get()).write(folder.resolve(IdleFile.NAME));
        }
    }

    public synchronized void delete() throws IOException {
        if (!isClosed) {
            Files.deleteIfExists(file());
            // If the log has just forgotten again, its next eviction brings the file back.
            forgotWallMs = NO_FILE;
        }
    }

    /** Kafka may now delete the directory, and fails if another thread changes it meanwhile. */
    synchronized void close() {
        isClosed = true;
    }
}
