package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Packer;
import io.tollgate.kafka.jvm.GuardedBy;
import java.util.HashMap;
import java.util.Map;

/**
 * Reserves the heap that threads take while they read producer snapshots, and that {@link Usage}
 * does not show. Kafka loads logs in many threads, and all of them must share one budget.
 *
 * <p>Threads that replay a log ignore these reservations, so loads can briefly take two budgets.
 *
 * <p>Bounded: one item for each thread that reads. This class takes no log's lock.
 */
final class Reservations {
    /** The divisor of the budget that gives the smallest sort buffer of the first thread. */
    private static final int MIN_BUFFER_DIVISOR = 16;

    private final Usage usage;
    private final Packer packer;

    /**
     * The number of entries in each snapshot that Kafka's own code is reading. Kafka reads them all
     * before it adds any to the log.
     */
    @GuardedBy("this")
    private final Map<TrackedLog, Long> readByKafka = new HashMap<>();
    /** The size in bytes of the sort buffer for each snapshot that the agent is reading. */
    @GuardedBy("this")
    private final Map<TrackedLog, Long> buffers = new HashMap<>();

    Reservations(Usage usage, Packer packer) {
        this.usage = usage;
        this.packer = packer;
    }

    /**
     * Reserves the heap that Kafka's own code needs to read a snapshot with this many entries.
     *
     * @return false if the entries do not fit. The agent must then read the snapshot, and pack it
     */
    synchronized boolean reserveForKafka(TrackedLog log, long entries) {
        if (packer.isTooMuchAtOnce(log, reservedBytes() + entries * Limits.ENTRY_BYTES)) {
            return false;
        }
        readByKafka.put(log, entries);
        return true;
    }

    /**
     * Reserves a buffer in which the agent sorts a snapshot. It gets half of the free budget, but
     * at least a minimum. That minimum shrinks with each further thread. With a fixed one, 16
     * threads would take a whole budget even if none is free.
     *
     * @return the size of the buffer in bytes
     */
    synchronized long reserveBuffer(TrackedLog log, long budgetBytes) {
        long free = budgetBytes - reservedBytes() - usage.all();
        long minBytes = budgetBytes / MIN_BUFFER_DIVISOR / (buffers.size() + 1);
        long bytes = Math.max(minBytes, free / 2);
        buffers.put(log, bytes);
        return bytes;
    }

    synchronized void release(TrackedLog log) {
        readByKafka.remove(log);
        buffers.remove(log);
    }

    /**
     * Returns the reserved bytes, without the entries that Kafka has already added to the usage.
     * Call this before reading the usage, so that an entry that is added in between counts twice
     * rather than not at all.
     */
    private long reservedBytes() {
        long entries = readByKafka.entrySet().stream()
                .mapToLong(read ->
                        Math.max(0, read.getValue() - read.getKey().size().unpackedEntries()))
                .sum();
        return entries * Limits.ENTRY_BYTES
                + buffers.values().stream().mapToLong(Long::longValue).sum();
    }
}
