package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.util.concurrent.atomic.AtomicLong;

/** Logs each packed file that a load could not use, and counts the entries that this has cost. */
final class LostFiles {
    /**
     * A snapshot whose packed entries cannot be loaded.
     *
     * @param file the unusable file, which may be a base of the snapshot's own
     * @param why the reason, worded to follow "because"
     * @param nowMs the time of the load, by which entries count as expired
     */
    record Loss(TrackedLog log, SplitSnapshot snapshot, String file, String why, long nowMs) {
        /** Whether the snapshot had this entry. A replay also brings expired ones back. */
        private boolean had(PackedEntry entry) {
            return entry.lastOffset() < snapshot.offset()
                    && !entry.isExpired(nowMs, log.state().expirationMs());
        }
    }

    private final AtomicLong forgotten = new AtomicLong();

    /**
     * The latest snapshot whose entries this thread has counted during startup. A recovery may load
     * one snapshot several times in a row, and the loss must count only once.
     */
    private final ThreadLocal<SplitSnapshot> countedAtStart = new ThreadLocal<>();

    /** The loss whose cost is known when this thread has replayed its log. */
    private final ThreadLocal<Loss> awaitingReplay = new ThreadLocal<>();

    long forgotten() {
        return forgotten.get();
    }

    /** Reports a loss that costs no entry, because an older snapshot is usable. */
    void reportRebuilt(Loss loss, SplitSnapshot older) {
        warn(loss, "Kafka rebuilds them from the log, beginning at offset " + older.offset() + ". Check that disk.");
    }

    /** Delays a report until {@link #replayed}, because the replay may find some entries. */
    void reportAfterReplay(Loss loss) {
        awaitingReplay.set(loss);
    }

    /** Notes that this thread has replayed a log, unless it has given that up for another one. */
    void replayed(TrackedLog log) {
        Loss loss = awaitingReplay.get();
        awaitingReplay.remove();
        if (loss != null && loss.log == log) {
            // Producers that have expired or written again since count too, so this errs upwards.
            long found = log.state().producers().freeze().count(loss::had);
            reportForgotten(loss, Math.min(loss.snapshot.entriesOnlyPacked(), loss.snapshot.allEntries() - found));
        }
    }

    /** Reports a loss that has cost up to this many entries. */
    void reportForgotten(Loss loss, long entries) {
        if (!loss.log.isOpen()) {
            if (loss.snapshot.isSameAs(countedAtStart.get())) {
                return;
            }
            countedAtStart.set(loss.snapshot);
        }
        if (entries <= 0) {
            warn(loss, "Kafka has found them all in the log. Check that disk.");
            return;
        }
        forgotten.addAndGet(entries);
        warn(
                loss,
                "Kafka's own snapshot has the open transactions, but up to " + entries + " other entries are forgotten."
                        + " If one of those producers sends a batch again, it may be stored twice.");
    }

    private static void warn(Loss loss, String outcome) {
        AgentLog.warn(
                "Tollgate has lost packed producers of " + loss.log.state().topic() + "-"
                        + loss.log.state().partition() + ": it cannot use " + loss.file + ", because " + loss.why + ". "
                        + outcome + " The snapshot is that of offset " + loss.snapshot.offset());
    }
}
