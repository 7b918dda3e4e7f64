package io.tollgate.kafka.keep.load;

import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.pack.Packer;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.state.TrackedLog;
import io.tollgate.kafka.keep.state.Usage;
import java.util.HashMap;
import java.util.Map;

/**
 * Reserves temporary heap for the threads that read producer snapshots. Kafka loads logs in many
 * threads, and together they must stay within the heap budget. {@link Usage} does not show this
 * memory.
 *
 * <p>Either Kafka's own code reads a snapshot, into a list of unpacked entries, or the agent reads
 * and packs it. Packing needs the entries ordered by producer ID, so the agent uses a <i>sort
 * buffer</i>.
 *
 * <p>Threads that replay a log ignore these reservations, so loads can briefly take twice the
 * budget. Bounded: one reservation for each thread that reads. This class takes no log's lock.
 */
final class Reservations {
    /** The minimum size of a sort buffer: {@code budget / 16 / number of buffers in use}. */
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
     * Reserves a sort buffer. It gets half of the unused budget, but at least a minimum size. That
     * minimum shrinks as more threads read, so that their buffers together stay small when the
     * budget is used up.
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
     * Returns the total of all reservations, in bytes. It leaves out the entries that a log has
     * already got, which the {@link Usage} shows.
     *
     * <p>Call this method before reading the usage. An entry that is added in between then counts
     * twice, which is safer than not at all.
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
