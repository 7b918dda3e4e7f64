package io.tollgate.kafka.lives;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Holds the agent to the stock limit of docs/heap.md: the producer state that a broker without the
 * agent could hold. It uses no code of the agent.
 *
 * <p>Until a life may have exceeded that limit, nobody can tell that the agent is there: no
 * snapshot is split, and no entry is on disk. So no {@link Excuse} has a cause but Kafka's own
 * behaviour. Afterwards, each clean stop must still leave the snapshots that suit its side of the
 * limit.
 */
final class StockLimitModel {
    private static final int SMALL_ENTRY_BYTES = 264;
    private static final int OPEN_TRANSACTION_BYTES = 600;
    private static final double DEFAULT_SHARE = 0.25;

    private final Twins twins;
    private final List<Partition> partitions;
    private final long heapBytes;
    private long limitBytes;
    private boolean mayHaveBeenExceeded;

    StockLimitModel(Twins twins, List<Partition> partitions, long heapBytes) {
        this.twins = twins;
        this.partitions = partitions;
        this.heapBytes = heapBytes;
        limitBytes = heapBytes;
    }

    void setShare(double share) {
        limitBytes = share == 0 ? heapBytes : (long) (Math.min(1, share / DEFAULT_SHARE) * heapBytes);
    }

    /**
     * Returns the most that the state can have taken at any moment of this life. A replay brings
     * expired entries back, and opens many transactions at once.
     */
    private long maxBytesSoFar() {
        return partitions.stream()
                .mapToLong(one -> one.histories.producers() * SMALL_ENTRY_BYTES
                        + one.histories.transactions() * OPEN_TRANSACTION_BYTES)
                .sum();
    }

    /** Returns how many producers of any kind a flood may add without reaching the limit. */
    int spareProducers() {
        return (int) Math.max(0, (heapBytes - maxBytesSoFar()) / (SMALL_ENTRY_BYTES + OPEN_TRANSACTION_BYTES));
    }

    /** Call it after each step, before the twins' entries are compared. */
    void checkStep() throws IOException {
        // On such a disk, a stock broker's recovery would fail. Only the lives let it write anyway.
        boolean stockWouldFail = twins.guardedDisk.isLoading && twins.guardedDisk.isNearlyFull();
        mayHaveBeenExceeded |= maxBytesSoFar() > limitBytes || stockWouldFail;
        if (mayHaveBeenExceeded) {
            return;
        }
        for (Path file : twins.guardedDisk.files()) {
            if (Disk.isPacked(file)
                    || Disk.isOfStore(file)
                    || Disk.isSnapshot(file) && SnapshotCopy.of(file).isSplit()) {
                throw new AssertionError("a stock broker would live, but the agent has written " + file);
            }
        }
    }

    /** Whether a stock broker may not have survived this life so far. */
    boolean mayHaveBeenExceeded() {
        return mayHaveBeenExceeded;
    }

    /** Whether the entries that the guarded twin has now are within the limit. */
    boolean holdsNow() throws Exception {
        long bytes = 0;
        for (Partition one : partitions) {
            int open = one.guarded.openTransactions();
            bytes += (long) (one.guarded.entryCount() - open) * SMALL_ENTRY_BYTES + open * OPEN_TRANSACTION_BYTES;
        }
        return bytes <= limitBytes;
    }
}
