package io.tollgate.kafka.keep;

import io.tollgate.kafka.jvm.Jvm;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tells whether the heap stays nearly full (85 %), whatever fills it.
 *
 * <p>A <i>reading</i> is the size of the old generation after its latest garbage collection. One
 * reading proves little: it may be hours old, or count garbage. So three readings within five
 * minutes must agree, and the heap must still be that full now. Not thread-safe.
 */
final class HeapPressure {
    private static final double NEARLY_FULL = 0.85;
    private static final double FILLING = 0.7;
    private static final int READINGS = 3;
    private static final long RECENT_MS = 300_000;

    /** The times of the latest consecutive readings that were nearly full, oldest first. */
    private final Deque<Long> timesMs = new ArrayDeque<>();

    private long latestLiveBytes;

    /**
     * Whether the heap is at least 70 % full. The caller should then take readings more often, or
     * the heap may be full before three have agreed.
     */
    static boolean isFilling(Jvm.Reading reading) {
        return Math.min(reading.liveBytes(), reading.usedBytes()) >= FILLING * reading.maxBytes();
    }

    /** Records a reading, and returns whether the heap now counts as nearly full. */
    boolean observe(Jvm.Reading reading, long nowMs) {
        // The JVM does not say which collection a reading comes from. But two collections hardly
        // ever leave the same number of bytes.
        if (reading.liveBytes() != latestLiveBytes) {
            latestLiveBytes = reading.liveBytes();
            timesMs.addLast(nowMs);
        }
        if (Math.min(reading.liveBytes(), reading.usedBytes()) < NEARLY_FULL * reading.maxBytes()) {
            timesMs.clear();
        }
        while (timesMs.size() > READINGS || !timesMs.isEmpty() && nowMs - timesMs.getFirst() > RECENT_MS) {
            timesMs.removeFirst();
        }
        return timesMs.size() == READINGS;
    }
}
