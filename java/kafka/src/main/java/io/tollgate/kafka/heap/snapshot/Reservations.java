package io.tollgate.kafka.heap.snapshot;

import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.TrackedLog;
import io.tollgate.kafka.heap.state.Usage;
import io.tollgate.kafka.heap.steps.Packer;
import java.util.HashMap;
import java.util.Map;

/**
 * The heap that threads take while they read snapshots, and that the {@link Usage} does not show.
 * Kafka loads logs in many threads, and they must share one budget.
 *
 * <p>Bounded: one item for each thread that reads. It takes no log's lock.
 *
 * <p>Threads that replay a log ignore these reservations, so loads can briefly take two budgets.
 */
final class Reservations {
    /** The first thread may always take this part of the budget to sort a snapshot. */
    private static final int MIN_BUFFER_DIVISOR = 16;

    private final Usage usage;
    private final Packer packer;

    // Guarded by this:
    /** The entries of each snapshot that Kafka reads. It reads them all before it adds one. */
    private final Map<TrackedLog, Long> readByKafka = new HashMap<>();
    /** The bytes with which the agent sorts each snapshot that it reads. */
    private final Map<TrackedLog, Long> buffers = new HashMap<>();

    Reservations(Usage usage, Packer packer) {
        this.usage = usage;
        this.packer = packer;
    }

    /**
     * Reserves the heap that Kafka's own code needs to read a snapshot with this many entries.
     *
     * @return false if they do not fit. The agent then has to read the snapshot, and pack it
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
     * Entries that Kafka has added are in the usage already. Call this before you read the usage,
     * so that an entry that is added in between counts twice rather than not at all.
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
