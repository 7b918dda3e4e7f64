package io.tollgate.kafka.keep.disk;

import io.tollgate.kafka.broker.Coordinator;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.jvm.Jvm;
import io.tollgate.kafka.keep.state.Brokers;
import io.tollgate.kafka.keep.state.DiskTrouble;
import io.tollgate.kafka.keep.state.HeapState;
import io.tollgate.kafka.keep.state.KeepListener;
import io.tollgate.kafka.keep.state.Planner;
import io.tollgate.kafka.keep.state.StockLimit;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.TrackedLogs;
import io.tollgate.kafka.keep.state.Usage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps a broker's {@link Needs} on its disks, so that its next start knows whether it depends on
 * the agent.
 *
 * <p>A need is written as soon as it arises. It goes only when the broker can tell that it is gone,
 * which it cannot while it starts or does not count its state. A coordinator also gives up its
 * transactional IDs in each controlled shutdown, and gets them back only after its next start. So
 * their need falls only after a whole window in which the broker was a coordinator.
 */
public final class Dependence {
    /** The step to which a need for heap is rounded up, so that the file changes rarely. */
    private static final long HEAP_STEP_BYTES = 16 << 20;

    /** The range into which the file on each of these disks is to be brought. */
    private record Range(Set<String> disks, Needs min, Needs max) {}

    private final Jvm jvm;
    private final Planner planner;
    private final Brokers brokers;
    private final TrackedLogs logs;
    private final Usage usage;
    private final StockLimit stockLimit;
    private final DiskSpace space;
    private final KeepListener listener;

    /** Whether the listener has yet to hear that this broker's start does not read the files. */
    private final AtomicBoolean isStartUnchecked = new AtomicBoolean();

    /** The latest range that the file thread was given, or null if it has failed. */
    private volatile Range requested;

    /** Each log directory that has had a log in this run. */
    @GuardedBy("this")
    private final Set<String> disks = new HashSet<>();

    /** The most heap that the transactional IDs have needed in the current window. */
    @GuardedBy("this")
    private volatile long peakBytes;

    /** The same for the window before. Until one has ended, nothing is known. */
    @GuardedBy("this")
    private long earlierPeakBytes = Long.MAX_VALUE;

    @GuardedBy("this")
    private long windowBeganMs;

    public Dependence(HeapState heap, KeepListener listener, DiskSpace space) {
        this.listener = listener;
        this.jvm = heap.jvm();
        this.planner = heap.planner();
        this.brokers = heap.brokers();
        this.logs = heap.logs();
        this.usage = heap.usage();
        this.stockLimit = heap.stockLimit();
        this.space = space;
        windowBeganMs = heap.jvm().nowMs();
    }

    /** Notes that this broker was started in a way in which the agent cannot find its files. */
    public void noteUncheckedStart() {
        isStartUnchecked.set(true);
    }

    /** Updates the files if the transactional IDs need more heap now. Any thread may call it. */
    public void idsHaveGrown() {
        if (stockLimit.removalHeapBytes() > peakBytes) {
            update();
        }
    }

    /** Lets the file thread bring the files up to date. Call it after the state was counted. */
    public synchronized void update() {
        boolean isCounted = planner.policy().isOn() && !brokers.isStarting();
        boolean mayCoordinate = false;
        for (TrackedLog log : logs.all()) {
            disks.add(log.state().disk());
            mayCoordinate |= log.state().topic().equals(Coordinator.TOPIC);
        }
        long steps = (stockLimit.removalHeapBytes() + HEAP_STEP_BYTES - 1) / HEAP_STEP_BYTES;
        Needs now = new Needs(stockLimit.needsPackedEntries(), steps * HEAP_STEP_BYTES);
        if (isCounted) {
            listener.dependenceChecked(!now.equals(Needs.NONE));
        }
        long idHeapBytes = recentPeak(now.idHeapBytes(), isCounted && (usage.idMaps() > 0 || !mayCoordinate));
        Range range = new Range(Set.copyOf(disks), now, new Needs(now.entries() || !isCounted, idHeapBytes));
        if (!range.equals(requested)) {
            requested = range;
            jvm.background().execute(() -> write(range));
        }
    }

    /**
     * Returns the most heap that the transactional IDs have needed in this window and the last.
     *
     * @param seesIds whether the broker can tell their size now. If not, the window begins again
     */
    private long recentPeak(long bytes, boolean seesIds) {
        long nowMs = jvm.nowMs();
        peakBytes = Math.max(peakBytes, bytes);
        if (!seesIds) {
            windowBeganMs = nowMs;
        } else if (nowMs - windowBeganMs >= jvm.windowMs()) {
            earlierPeakBytes = peakBytes;
            peakBytes = bytes;
            windowBeganMs = nowMs;
        }
        return Math.max(earlierPeakBytes, peakBytes);
    }

    private void write(Range range) {
        for (String name : range.disks) {
            Path disk = Path.of(name);
            Needs stored = Needs.read(disk);
            Needs next = stored.min(range.max).max(range.min);
            try {
                if (!next.equals(stored)) {
                    Closeable claim = claim(disk, stored, next);
                    try (claim) {
                        next.write(disk);
                    }
                }
            } catch (IOException e) {
                requested = null;
                listener.diskFailed(DiskTrouble.UNNOTED, disk.resolve(Needs.FILE), e);
            }
        }
        if (!range.min.equals(Needs.NONE) && isStartUnchecked.getAndSet(false)) {
            listener.dependsWithoutStartCheck();
        }
    }

    /** Claims the block of the next file, which may be the one that Kafka's last snapshot needs. */
    private Closeable claim(Path disk, Needs stored, Needs next) throws IOException {
        if (next.equals(Needs.NONE)) {
            return () -> {};
        }
        return stored.equals(Needs.NONE)
                ? space.claim(disk, DiskSpace.BLOCK_BYTES)
                : space.borrow(disk, DiskSpace.BLOCK_BYTES);
    }
}
