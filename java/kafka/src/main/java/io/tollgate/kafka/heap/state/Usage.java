package io.tollgate.kafka.heap.state;

import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.heap.policy.Amounts;
import io.tollgate.kafka.heap.policy.Census;
import io.tollgate.kafka.heap.policy.Kind;
import io.tollgate.kafka.heap.policy.Limits;
import io.tollgate.kafka.heap.state.TrackedLog.Packed;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The live sums of all state, from which any thread can take a {@link Census}. Each log reports its
 * size when the agent has changed it or heard of new state. Other changes, such as the end of a
 * transaction, show after the next tick.
 */
public final class Usage {
    /** Until the first measurement. */
    private static final int USUAL_PACKED_BYTES = 16;
    /** Two blocks. Clients choose IDs and times, so older entries say little about new ones. */
    private static final int ENTRIES_FOR_MEAN = 256;

    /**
     * What only the tick finds out. {@link Census} explains it.
     *
     * @param oldUnpackings those that no longer count
     * @param takeoverFactor by which the coordinator's state would grow in a takeover
     */
    public record Findings(
            long oldUnpackings,
            long admittedEntryBytes,
            int replicas,
            double takeoverFactor,
            boolean isHeapNearlyFull,
            boolean hasHeavyTransactions) {}

    private final AtomicLongArray bytes = new AtomicLongArray(Kind.ALL.size());
    /** On top of those. */
    private final AtomicLongArray inCoordinator = new AtomicLongArray(Kind.ALL.size());

    private final AtomicLong packedEntries = new AtomicLong();
    private final AtomicLong addedEntries = new AtomicLong();
    private final AtomicLong unpackings = new AtomicLong();
    private volatile Findings findings = new Findings(0, 0, 1, 1, false, false);

    /** Guarded by this. */
    private Packed sinceMean = Packed.NOTHING;

    private volatile long bytesPerEntry = USUAL_PACKED_BYTES;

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

    public void addUnpacking() {
        unpackings.incrementAndGet();
    }

    void addTransactionalId(long idBytes) {
        inCoordinator.addAndGet(Kind.TRANSACTIONAL_IDS.ordinal(), idBytes);
    }

    void setCoordinator(Bytes measured) {
        inCoordinator.set(Kind.TRANSACTIONAL_IDS.ordinal(), measured.ofIds());
        inCoordinator.set(Kind.TRANSACTIONS.ordinal(), measured.ofTransactions());
    }

    public void set(Findings ofTick) {
        findings = ofTick;
    }

    public Census census() {
        Findings found = findings;
        return new Census(
                Amounts.from(this::held),
                Amounts.from(this::expected),
                unpackings.get() - found.oldUnpackings,
                found.admittedEntryBytes,
                found.replicas,
                found.isHeapNearlyFull,
                found.hasHeavyTransactions);
    }

    /** Whether a kind has grown or shrunk by more than so many bytes. It allocates nothing. */
    boolean hasMoved(Census since, long stepBytes) {
        for (int row = 0; row < Kind.ALL.size(); row++) {
            Kind kind = Kind.ALL.get(row);
            if (Math.abs(expected(kind) - since.expected().of(kind)) > stepBytes) {
                return true;
            }
        }
        return false;
    }

    public long held(Kind kind) {
        return bytes.get(kind.ordinal()) + inCoordinator(kind);
    }

    private long expected(Kind kind) {
        return bytes.get(kind.ordinal()) + (long) (inCoordinator(kind) * findings.takeoverFactor);
    }

    public long inCoordinator(Kind kind) {
        return inCoordinator.get(kind.ordinal());
    }

    public long packed() {
        return held(Kind.PACKED);
    }

    /** All producer state. */
    public long all() {
        return Amounts.from(this::held).all();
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

    public long unpackings() {
        return unpackings.get();
    }

    /** Whether nothing is packed, and nothing has to be. */
    public boolean isBelowBudget(Limits limits) {
        return packedEntries() == 0 && all() <= limits.budget();
    }
}
