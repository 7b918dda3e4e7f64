package io.tollgate.kafka.heap;

import io.tollgate.kafka.jvm.Jvm;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tells whether the heap stays nearly full, whatever fills it. One reading of the collector proves
 * little: it may be hours old, or count garbage. So several recent ones have to agree, and the heap
 * has to be that full now. Not thread-safe.
 */
final class HeapPressure {
    private static final double NEARLY_FULL = 0.85;
    private static final double FILLING = 0.7;
    private static final int READINGS = 3;
    private static final long RECENT_MS = 300_000;

    /** When the latest readings came, if each of them was nearly full. The oldest first. */
    private final Deque<Long> timesMs = new ArrayDeque<>();

    private long latestLiveBytes;

    /** Whether the heap may be full before several readings have come at the usual pace. */
    static boolean isFilling(Jvm.Reading reading) {
        return Math.min(reading.liveBytes(), reading.usedBytes()) >= FILLING * reading.maxBytes();
    }

    /** @return whether the heap is nearly full */
    boolean observe(Jvm.Reading reading, long nowMs) {
        // The JVM does not say which collection a reading is of. Two of them hardly leave the same.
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
