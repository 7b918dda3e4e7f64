package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.heap.state.IdleClock.OffsetSample;
import io.tollgate.kafka.jvm.GuardedBy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * The copy on disk of one log's {@link IdleClock}, in an {@link IdleFile}. That clock has
 * <i>samples</i> of the log's end offset, which tell how long each entry has been idle.
 *
 * <p>A log has the file from its first eviction until Kafka would have expired all evicted entries.
 * After a crash, Kafka's replay brings evicted entries back, and the file shows that they are idle.
 * Logs that have never evicted have no file, so after a restart all their entries count as active,
 * and are evicted last.
 *
 * <p>Only the file thread ({@code tollgate-files}) and {@link #close} take this object's monitor,
 * so no append waits for the file.
 */
public final class SavedClock {
    private static final long NO_FILE = Long.MIN_VALUE;

    /**
     * Returns the log's current directory. Kafka renames it when the partition moves or is deleted.
     */
    private final Supplier<Path> directory;

    private final Supplier<List<OffsetSample>> samples;

    /** The highest time of the wall clock at which the log has evicted, or {@link #NO_FILE}. */
    private volatile long forgotWallMs = NO_FILE;
    /** Whether the clock has changed since the latest save. */
    private volatile boolean isDirty;

    @GuardedBy("this")
    private boolean isClosed;

    /**
     * Creates the copy for one log, without touching the disk.
     *
     * @param samples returns the samples to save, from {@link IdleClock#save}
     */
    SavedClock(Supplier<Path> directory, Supplier<List<OffsetSample>> samples) {
        this.directory = directory;
        this.samples = samples;
    }

    public Path file() {
        return directory.get().resolve(IdleFile.NAME);
    }

    /**
     * Returns the saved samples. If the log was truncated after the save, their offsets are
     * lowered, so that new records do not look idle.
     */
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

    /**
     * Notes an eviction. If the wall clock was set back, the later time stays, because the entries
     * from before that expire later, too.
     */
    public void noteForgetting(long wallMs) {
        forgotWallMs = Math.max(forgotWallMs, wallMs);
    }

    void noteChange() {
        isDirty = true;
    }

    /** Whether the log needs the file, and its clock has changed since the latest save. */
    public boolean isDue() {
        return isDirty && forgotWallMs != NO_FILE;
    }

    /**
     * Whether Kafka would have expired all evicted entries by now, so that the file is no longer
     * needed.
     */
    public boolean isExpired(long wallMs, long expirationMs) {
        return wallMs - forgotWallMs >= expirationMs;
    }

    /**
     * Resets {@link #isDue} until the clock changes again. Call it before writing or deleting the
     * file, so that a failure is not retried at once.
     */
    public void clearDue() {
        isDirty = false;
    }

    public synchronized void save() throws IOException {
        Path folder = directory.get();
        // Read the identity before the samples. An identity from after a truncation would make
        // older samples valid for the new records.
        LogIdentity identity = LogIdentity.of(folder);
        // After a rename, the old name may be that of a new topic's log.
        if (!isClosed && folder.equals(directory.get())) {
            new IdleFile(identity, forgotWallMs, samples.get()).write(folder.resolve(IdleFile.NAME));
        }
    }

    public synchronized void delete() throws IOException {
        if (!isClosed) {
            Files.deleteIfExists(file());
            // If the log has just evicted again, its next eviction brings the file back.
            forgotWallMs = NO_FILE;
        }
    }

    /**
     * Prevents further saves, and waits for one in progress. Kafka may then delete the directory,
     * which fails if another thread changes it meanwhile.
     */
    synchronized void close() {
        isClosed = true;
    }
}
