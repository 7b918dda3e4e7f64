package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.function.ToLongFunction;

/**
 * Tells for how long the entries and verifications of one log have been idle. It keeps the log's
 * {@link WriteTimes} in step with the log, under the locks that {@link TrackedLog} describes.
 */
public final class LogTimes {
    private final TrackedLog log;

    /**
     * The times of the entries' last writes. While the log is open, a change also needs Kafka's
     * lock, which keeps the end offset stable.
     */
    @GuardedBy("log")
    private final WriteTimes times = new WriteTimes();

    LogTimes(TrackedLog log) {
        this.log = log;
    }

    /** Records the log's end offset, and updates the log's size. */
    public void observe(long elapsedMs, int leaderEpoch, long wallMs, long windowMs) {
        synchronized (log.lock()) {
            synchronized (log) {
                times.observe(elapsedMs, leaderEpoch, log.state().endOffset(), wallMs, windowMs);
                if (log.count().all() == 0) {
                    times.reset();
                }
            }
        }
    }

    /**
     * Updates the write times and the log's size after a truncation. Call it only after Kafka has
     * removed the truncated entries. If they were still there, they would look active.
     */
    public void truncated(long endOffset) {
        synchronized (log.lock()) {
            synchronized (log) {
                times.truncate(endOffset);
                log.count();
            }
        }
    }

    /** Returns the milliseconds for which the entry has been idle at least. */
    public long idleMs(PackedEntry entry) {
        synchronized (log) {
            return times.idleMs(entry);
        }
    }

    /** Returns a function from an entry to the wall clock's time of its last write. */
    public ToLongFunction<PackedEntry> writtenMs(long wallMs) {
        synchronized (log) {
            return times.writtenMs(wallMs);
        }
    }

    /** Removes the verifications that have been idle for this long. */
    public void removeVerifications(long idleMs, long wallMs) {
        synchronized (log.lock()) {
            synchronized (log) {
                log.verifications().removeBefore(times.wallMsBefore(idleMs, wallMs));
                log.count();
            }
        }
    }
}
