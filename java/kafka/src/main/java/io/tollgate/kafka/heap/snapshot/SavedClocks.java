package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.state.SavedClock;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.TrackedLogs;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.log.Lasting;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Saves how long each log's entries have been idle, and restores that at startup. Each log keeps
 * these times in a {@link SavedClock}.
 *
 * <p>After a crash, Kafka replays a log, and so brings evicted entries back. Without the saved
 * times, they would look active, and could not be evicted again without harm.
 *
 * <p>No disk error gets past this class. Bounded: at most one task to save all clocks is queued.
 */
public final class SavedClocks {
    private final Jvm jvm;
    private final TrackedLogs logs;
    private final DiskSpace space;
    private final Consumer<Throwable> faults;
    private final AtomicBoolean isTaskWaiting = new AtomicBoolean();
    private final Lasting unreadable = new Lasting();
    private final Lasting unsaved = new Lasting();

    public SavedClocks(Jvm jvm, TrackedLogs logs, DiskSpace space, Consumer<Throwable> faults) {
        this.jvm = jvm;
        this.logs = logs;
        this.space = space;
        this.faults = faults;
    }

    /** Restores the clock of a log that Kafka is about to load. */
    public void load(TrackedLog log) {
        try {
            log.restoreClock();
        } catch (IOException e) {
            if (unreadable.isNews(jvm.nowMs())) {
                AgentLog.warn("Tollgate cannot use " + log.savedClock().file() + " (" + e + "). The idle time of that"
                        + " partition's producers begins again, so a leak can be refused sooner for a while."
                        + " Further such errors are not logged");
            }
        } catch (RuntimeException e) {
            // The log must still get its map of entries.
            faults.accept(e);
        }
    }

    /** Schedules a save of the clocks that have changed, on the thread {@code tollgate-files}. */
    public void tick() {
        boolean isAnyDue = logs.open().stream().anyMatch(log -> log.savedClock().isDue());
        if (isAnyDue && isTaskWaiting.compareAndSet(false, true)) {
            jvm.background().execute(this::saveAll);
        }
    }

    private void saveAll() {
        isTaskWaiting.set(false);
        try {
            logs.open().stream().filter(log -> log.savedClock().isDue()).forEach(this::save);
        } catch (Throwable e) {
            faults.accept(e);
        }
    }

    private void save(TrackedLog log) {
        SavedClock clock = log.savedClock();
        Path file = clock.file();
        clock.clearDue();
        try {
            if (clock.isExpired(jvm.wallMs(), log.state().expirationMs())) {
                clock.delete();
            } else if (file.toFile().length() > 0) {
                // A save overwrites the file in place, so it needs no claim on disk space.
                clock.save();
            } else {
                Closeable claim = space.claim(file.getParent(), DiskSpace.BLOCK_BYTES);
                try (claim) {
                    clock.save();
                }
            }
        } catch (IOException e) {
            boolean wasRenamed = Files.notExists(file.getParent());
            if (!wasRenamed && unsaved.isNews(jvm.nowMs())) {
                AgentLog.warn("Tollgate cannot update " + file + " (" + e + "). It tries again. Until then, a restart"
                        + " makes idle producers look active, so a leak can be refused sooner. Check that disk and"
                        + " its free space. Further such errors are not logged");
            }
        }
    }
}
