package io.tollgate.kafka.keep.load;

import io.tollgate.kafka.keep.snapshot.SplitSnapshot;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.LostFile;
import io.tollgate.kafka.keep.state.TrackedLog;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reports each packed file that a load could not use, and counts the entries that this has cost.
 */
final class LostFiles {

    private final KeepListener listener;
    private final AtomicLong forgotten = new AtomicLong();

    /**
     * The latest snapshot whose entries this thread has counted during startup. A recovery may load
     * one snapshot several times in a row, and the loss must count only once.
     */
    private final ThreadLocal<SplitSnapshot> countedAtStart = new ThreadLocal<>();

    /** The loss whose cost is known when this thread has replayed its log. */
    private final ThreadLocal<LostFile> awaitingReplay = new ThreadLocal<>();

    LostFiles(KeepListener listener) {
        this.listener = listener;
    }

    long forgotten() {
        return forgotten.get();
    }

    /** Reports a loss that costs no entry, because an older snapshot is usable. */
    void reportRebuilt(LostFile loss, SplitSnapshot older) {
        listener.rebuilt(loss, older.offset());
    }

    /** Delays a report until {@link #replayed}, because the replay may find some entries. */
    void reportAfterReplay(LostFile loss) {
        awaitingReplay.set(loss);
    }

    /** Notes that this thread has replayed a log, unless it has given that up for another one. */
    void replayed(TrackedLog log) {
        LostFile loss = awaitingReplay.get();
        awaitingReplay.remove();
        if (loss != null && loss.log() == log) {
            // Producers that have expired or written again since count too, so this errs upwards.
            long found = log.state().producers().freeze().count(loss::had);
            reportForgotten(
                    loss,
                    Math.min(
                            loss.snapshot().entriesOnlyPacked(), loss.snapshot().allEntries() - found));
        }
    }

    /** Reports a loss that has cost up to this many entries. */
    void reportForgotten(LostFile loss, long entries) {
        if (!loss.log().isOpen()) {
            if (loss.snapshot().isSameAs(countedAtStart.get())) {
                return;
            }
            countedAtStart.set(loss.snapshot());
        }
        long lost = Math.max(0, entries);
        forgotten.addAndGet(lost);
        listener.forgot(loss, lost);
    }
}
