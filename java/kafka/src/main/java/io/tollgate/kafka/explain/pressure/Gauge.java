package io.tollgate.kafka.explain.pressure;

import io.tollgate.kafka.keep.plan.DiskUse;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Plan;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How close the broker is to refusing new state, for its heap or for a disk. JMX shows it as {@code
 * HeapLimitPercent}. It is only reported, and decides nothing.
 *
 * @param percent from 0 to 100. It is rounded down, so 100 means that the limit is reached
 * @param kind the kind of state that contributes most
 * @param directory a log directory on the disk that this gauge measures, or null for the heap
 */
public record Gauge(long percent, Kind kind, String directory) {
    private static final List<Kind> PINNED =
            List.of(Kind.PACKED, Kind.TRANSACTIONS, Kind.TRANSACTIONAL_IDS, Kind.SENSORS);

    /** Returns the higher of the gauges for the heap and for the fullest disk. */
    public static Gauge of(Plan plan) {
        Gauge heap = ofHeap(plan);
        // Entries that are stuck on a disk can fill both gauges. The disk is then the cause.
        return ofFullestDisk(plan)
                .filter(disk -> disk.percent > heap.percent || disk.percent == 100 && heap.kind == Kind.PACKED)
                .orElse(heap);
    }

    /** Returns the gauge for the heap. Only state that cannot leave the heap counts. */
    public static Gauge ofHeap(Plan plan) {
        List<Kind> refused = plan.kindsLimitedForHeap();
        if (!refused.isEmpty()) {
            return new Gauge(100, plan.pinned().largestOf(refused), null);
        }
        long threshold = plan.refusalThreshold();
        long percent = threshold <= 0 ? 0 : 100 * plan.pinned().of(Kind.ALL) / threshold;
        return new Gauge(Math.max(0, Math.min(100, percent)), plan.pinned().largestOf(PINNED), null);
    }

    /** Returns the gauge for the fullest disk. The result is empty while no entry has to move. */
    public static Optional<Gauge> ofFullestDisk(Plan plan) {
        if (plan.policy().isOn() && plan.isDiskFull()) {
            // A disk whose writes fail may have much space.
            return plan.usage().store().blocked().entrySet().stream()
                    .max(Map.Entry.comparingByValue())
                    .map(blocked -> new Gauge(100, Kind.PACKED, blocked.getKey()));
        }
        return plan.disksInUse().stream().map(Gauge::of).max(Comparator.comparingLong(Gauge::percent));
    }

    static Gauge of(DiskUse disk) {
        return new Gauge(disk.percent(), Kind.PACKED, disk.directory());
    }

    public boolean isOfDisk() {
        return directory != null;
    }
}
