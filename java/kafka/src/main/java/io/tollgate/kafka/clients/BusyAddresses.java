package io.tollgate.kafka.clients;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;

/**
 * The addresses that have brought more new producers than one instance of an application needs. It
 * counts with the algorithm of Misra and Gries, so a count is never too high, and starts over each
 * half hour. Not thread-safe.
 */
final class BusyAddresses {
    /** More producers than a large host has threads or worker processes. */
    static final int BUSY = 80;

    private static final int COUNTERS = 256;
    /** The estimated heap bytes of a counter, with an IPv6 address. */
    private static final int COUNTER_BYTES = 160;

    private final Map<InetAddress, Integer> counts = new HashMap<>(2);
    private long startMs;

    void add(InetAddress address, long nowMs) {
        if (counts.isEmpty() || nowMs - startMs >= Sample.WINDOW_MS) {
            counts.clear();
            startMs = nowMs;
        }
        if (counts.size() < COUNTERS || counts.containsKey(address)) {
            counts.merge(address, 1, Integer::sum);
        } else {
            counts.replaceAll((any, count) -> count - 1);
            counts.values().removeIf(count -> count == 0);
        }
    }

    boolean contains(InetAddress address) {
        return counts.getOrDefault(address, 0) >= BUSY;
    }

    /** Returns how many producers the busy addresses have brought together. */
    long total() {
        return counts.values().stream()
                .filter(count -> count >= BUSY)
                .mapToLong(count -> count)
                .sum();
    }

    void clear() {
        counts.clear();
    }

    long bytes() {
        return (long) counts.size() * COUNTER_BYTES;
    }
}
