package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.heap.policy.Amounts;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.policy.UsageSnapshot;
import io.tollgate.kafka.heap.state.TrackedLog.Packed;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The live sums of all state, from which any thread can take a {@link UsageSnapshot}. Each log reports its
 * size when the agent has changed it or heard of new state. Other changes, such as the end of a
 * transaction, show after the next tick.
 */
public final class Usage {
    /** Until the first measurement. */
    private static final int INITIAL_BYTES_PER_ENTRY = 16;
    /** Two blocks. Clients choose IDs and times, so older entries say little about new ones. */
    private static final int ENTRIES_FOR_MEAN = 256;

    /**
     * What only the tick finds out. {@link UsageSnapshot} explains it.
     *
     * @param oldUnpacks those that no longer count
     * @param failoverFactor by which the coordinator's state would grow in a takeover
     */
    public record TickReadings(
            long oldUnpacks,
            long admittedEntryBytes,
            int maxReplicas,
            double failoverFactor,
            boolean isHeapNearlyFull,
            boolean hasHeavyTransactionalProducer) {}

    private final AtomicLongArray bytes = new AtomicLongArray(Kind.ALL.size());
    /** On top of those. */
    private final AtomicLongArray inCoordinator = new AtomicLongArray(Kind.ALL.size());

    private final AtomicLong packedEntries = new AtomicLong();
    private final AtomicLong addedEntries = new AtomicLong();
    private final AtomicLong unpacks = new AtomicLong();
    private volatile TickReadings readings = new TickReadings(0, 0, 1, 1, false, false);

    /** Guarded by this. */
    private Packed sinceMean = Packed.NOTHING;

    private volatile long bytesPerEntry = INITIAL_BYTES_PER_ENTRY;

    /** A log has changed. */
    void replace(Size before, Size after) {
        add(Kind.UNPACKED, after.unpackedBytes() - before.unpackedBytes());
        add(Kind.PACKED, after.packedBytes() - before.packedBytes());
        add(Kind.TRANSACTIONS, after.transactionBytes() - before.transactionBytes());
        if (after.packedEntries() != before.packedEntries()) {
            packedEntries.addAndGet(after.packedEntries() - before.packedEntries());
        }
    }

    /** All request threads share the sums, and most changes touch only one. */
    public void add(Kind kind, long difference) {
        if (difference != 0) {
            bytes.addAndGet(kind.ordinal(), difference);
        }
    }

    /** Kafka has added or loaded entries. */
    public void addEntries(long count) {
        addedEntries.addAndGet(count);
    }

    public synchronized void addPacked(Packed packed) {
        sinceMean = sinceMean.and(packed);
        if (sinceMean.entries() >= ENTRIES_FOR_MEAN) {
            // Entries may have expired meanwhile, and made the log smaller.
            bytesPerEntry = 1 + Math.max(0, sinceMean.bytes()) / sinceMean.entries();
            sinceMean = Packed.NOTHING;
        }
    }

    /** What a new entry will take when it is packed. */
    public long bytesPerEntry() {
        return bytesPerEntry;
    }

    public void addUnpack() {
        unpacks.incrementAndGet();
    }

    void addTransactionalId(long idBytes) {
        inCoordinator.addAndGet(Kind.TRANSACTIONAL_IDS.ordinal(), idBytes);
    }

    void setCoordinator(Bytes measured) {
        inCoordinator.set(Kind.TRANSACTIONAL_IDS.ordinal(), measured.ofIds());
        inCoordinator.set(Kind.TRANSACTIONS.ordinal(), measured.ofTransactions());
    }

    public void set(TickReadings ofTick) {
        readings = ofTick;
    }

    public UsageSnapshot snapshot() {
        TickReadings latest = readings;
        return new UsageSnapshot(
                Amounts.from(this::current),
                Amounts.from(this::afterFailover),
                unpacks.get() - latest.oldUnpacks,
                latest.admittedEntryBytes,
                latest.maxReplicas,
                latest.isHeapNearlyFull,
                latest.hasHeavyTransactionalProducer);
    }

    /** Whether a kind has grown or shrunk by more than so many bytes. It allocates nothing. */
    boolean hasMoved(UsageSnapshot since, long replanBytes) {
        for (int row = 0; row < Kind.ALL.size(); row++) {
            Kind kind = Kind.ALL.get(row);
            if (Math.abs(afterFailover(kind) - since.afterFailover().of(kind)) > replanBytes) {
                return true;
            }
        }
        return false;
    }

    public long current(Kind kind) {
        return bytes.get(kind.ordinal()) + inCoordinator(kind);
    }

    private long afterFailover(Kind kind) {
        return bytes.get(kind.ordinal()) + (long) (inCoordinator(kind) * readings.failoverFactor);
    }

    public long inCoordinator(Kind kind) {
        return inCoordinator.get(kind.ordinal());
    }

    public long packed() {
        return current(Kind.PACKED);
    }

    /** All producer state. */
    public long all() {
        return Amounts.from(this::current).all();
    }

    /** The same if nothing were packed. */
    public long allAsUnpacked() {
        return all() - packed() + packedEntries() * Limits.ENTRY_BYTES;
    }

    public long packedEntries() {
        return packedEntries.get();
    }

    public long addedEntries() {
        return addedEntries.get();
    }

    public long unpacks() {
        return unpacks.get();
    }

    /** Whether nothing is packed, and nothing has to be. */
    public boolean isBelowBudget(Limits limits) {
        return packedEntries() == 0 && all() <= limits.budget();
    }
}
