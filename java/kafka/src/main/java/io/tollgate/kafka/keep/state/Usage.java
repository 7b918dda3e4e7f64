package io.tollgate.kafka.keep.state;

import io.tollgate.kafka.broker.Coordinator.Bytes;
import io.tollgate.kafka.broker.ObjectSizes;
import io.tollgate.kafka.jvm.GuardedBy;
import io.tollgate.kafka.keep.plan.Amounts;
import io.tollgate.kafka.keep.plan.DiskUse;
import io.tollgate.kafka.keep.plan.Kind;
import io.tollgate.kafka.keep.plan.Limits;
import io.tollgate.kafka.keep.plan.StoreState;
import io.tollgate.kafka.keep.plan.UsageSnapshot;
import io.tollgate.kafka.keep.state.LogPacking.Packed;
import io.tollgate.kafka.store.ids.IdTotals;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Collectors;

/**
 * The running totals of all producer state in the JVM, in bytes for each {@link Kind}. Any thread
 * can take a {@link UsageSnapshot} of them.
 *
 * <p>Each log reports its size when Kafka adds state to it, or when the agent changes it. Other
 * changes, such as the end of a transaction, show after the next <i>tick</i>: a pass of the
 * background thread.
 */
public final class Usage {
    /** The assumed size of a packed entry in bytes, until the first measurement. */
    private static final int INITIAL_BYTES_PER_ENTRY = 16;
    /**
     * The number of newly packed entries over which their mean size is measured. It is small,
     * because that size depends on the clients' behaviour, which can change at any time.
     */
    private static final int ENTRIES_FOR_MEAN = 256;

    /**
     * The inputs of a {@link UsageSnapshot} that the background thread updates once in each tick.
     *
     * @param oldUnpacks the number of lookups that unpacked an entry more than three hours ago. The
     *     total minus this number gives {@link UsageSnapshot#recentUnpacks}
     * @param maxReplicas the largest replica count of the partitions that this broker leads. While
     *     the heap has room, it can be about a minute old
     * @param failoverFactor the factor by which the coordinator's state would grow in a failover
     */
    public record TickReadings(long oldUnpacks, int maxReplicas, double failoverFactor, boolean isHeapNearlyFull) {}

    private final AtomicLongArray bytes = new AtomicLongArray(Kind.ALL.size());
    /**
     * The transaction coordinator's bytes, by {@link Kind#ordinal}. They are not in {@link #bytes}.
     */
    private final AtomicLongArray inCoordinator = new AtomicLongArray(Kind.ALL.size());

    /** The transactional IDs in maps that can pack. They are not in {@link #inCoordinator}. */
    private volatile IdTotals ids = IdTotals.NONE;
    /** The number of those maps, with one that is loading. */
    private volatile int idMaps;
    /** The number of those IDs that cannot be packed now. */
    private volatile long unfinishedIds;

    private final AtomicLong packedEntries = new AtomicLong();
    private final AtomicLong storedEntries = new AtomicLong();
    private final AtomicLong indexBytes = new AtomicLong();
    private final AtomicLong storeBytes = new AtomicLong();
    private final AtomicLong endedTransactions = new AtomicLong();
    private final AtomicLong addedEntries = new AtomicLong();
    private final AtomicLong unpacks = new AtomicLong();
    private volatile TickReadings readings = new TickReadings(0, 1, 1, false);

    /** The parts of {@link #movable()}, for each log directory that has ever had a packed entry. */
    private final Map<String, AtomicLong> movableByDirectory = new ConcurrentHashMap<>();

    private volatile boolean isBeyondStockLimit;
    private volatile Set<String> blockedDirectories = Set.of();
    private volatile boolean areAllDirectoriesBlocked;
    private volatile List<DiskUse> disks = List.of();
    private volatile long idleVerifications;

    /** The entries and bytes that were packed since {@link #bytesPerEntry} was last measured. */
    @GuardedBy("this")
    private Packed sinceMean = Packed.NOTHING;

    @GuardedBy("this")
    private volatile long bytesPerEntry = INITIAL_BYTES_PER_ENTRY;

    /** Replaces a log's old size by its new size in the totals. */
    void replace(Size before, Size after) {
        add(Kind.UNPACKED, after.unpackedBytes() - before.unpackedBytes());
        add(Kind.PACKED, after.packedBytes() - before.packedBytes());
        add(Kind.TRANSACTIONS, after.transactionBytes() - before.transactionBytes());
        add(packedEntries, after.packedEntries() - before.packedEntries());
        add(storedEntries, after.storedEntries() - before.storedEntries());
        add(indexBytes, after.indexBytes() - before.indexBytes());
        add(storeBytes, after.storeBytes() - before.storeBytes());
        if (after.movableBytes() != before.movableBytes()) {
            // The size of a log that does not count names no directory.
            String directory = after.movableBytes() > 0 ? after.disk() : before.disk();
            add(
                    movableByDirectory.computeIfAbsent(directory, name -> new AtomicLong()),
                    after.movableBytes() - before.movableBytes());
        }
    }

    private static void add(AtomicLong total, long difference) {
        if (difference != 0) {
            total.addAndGet(difference);
        }
    }

    /**
     * Adds bytes to the total of one kind. It skips a difference of 0, because all request threads
     * share the totals, and most changes affect only one kind.
     */
    public void add(Kind kind, long difference) {
        if (difference != 0) {
            bytes.addAndGet(kind.ordinal(), difference);
        }
    }

    void addEndedTransactions(int difference) {
        add(endedTransactions, difference);
    }

    /**
     * Returns how many ended transactions a merge in all logs would remove. No {@link Kind} has
     * them.
     */
    public long endedTransactions() {
        return endedTransactions.get();
    }

    /** Counts entries that Kafka has added or loaded. */
    public void addEntries(long count) {
        addedEntries.addAndGet(count);
    }

    public synchronized void addPacked(Packed packed) {
        sinceMean = sinceMean.and(packed);
        if (sinceMean.entries() >= ENTRIES_FOR_MEAN) {
            // The growth can be negative, if entries have expired meanwhile.
            bytesPerEntry = 1 + Math.max(0, sinceMean.bytes()) / sinceMean.entries();
            sinceMean = Packed.NOTHING;
        }
    }

    /** Returns the bytes that a new entry is expected to take when it is packed. */
    public long bytesPerEntry() {
        return bytesPerEntry;
    }

    public void addUnpack() {
        unpacks.incrementAndGet();
    }

    /** Counts a new transactional ID, unless its map does that. */
    void addTransactionalId(long idBytes) {
        if (idMaps == 0) {
            inCoordinator.addAndGet(Kind.TRANSACTIONAL_IDS.ordinal(), idBytes);
        }
    }

    public void setIds(IdTotals totals, int maps) {
        ids = totals;
        idMaps = maps;
    }

    public IdTotals ids() {
        return ids;
    }

    public int idMaps() {
        return idMaps;
    }

    /** Returns the bytes of heap that {@link #ids} take. */
    public long idBytes() {
        return ids.bytes(ObjectSizes.HERE.transactionalId());
    }

    /** Returns the bytes that {@link #ids} would take after a failover, if none were packed. */
    public long idsAsUnpacked() {
        return (long) (ids.bytesAsUnpacked(ObjectSizes.HERE.transactionalId()) * readings.failoverFactor);
    }

    void setCoordinator(Bytes measured) {
        inCoordinator.set(Kind.TRANSACTIONAL_IDS.ordinal(), measured.ofIds());
        inCoordinator.set(Kind.TRANSACTIONS.ordinal(), measured.ofTransactions());
        unfinishedIds = measured.unfinishedIds();
    }

    public void set(TickReadings ofTick) {
        readings = ofTick;
    }

    /** Sets where packed entries can move to disk, and returns whether that has changed. */
    public synchronized boolean setStore(boolean isBeyond, Set<String> blocked, boolean areAllBlocked) {
        boolean hasChanged = isBeyond != isBeyondStockLimit || !blocked.equals(blockedDirectories);
        isBeyondStockLimit = isBeyond;
        blockedDirectories = blocked;
        areAllDirectoriesBlocked = areAllBlocked;
        return hasChanged;
    }

    /** Returns the log directories that take no entries now. */
    public Set<String> blockedDirectories() {
        return blockedDirectories;
    }

    /** Whether every partition of this broker lies in a blocked log directory. */
    public boolean areAllDirectoriesBlocked() {
        return areAllDirectoriesBlocked;
    }

    /** Sets the use of each disk whose logs have packed entries or packed files. */
    public void setDisks(List<DiskUse> measured) {
        disks = measured;
    }

    /** Returns the bytes of the store, the packed files, and Kafka's snapshots beside those. */
    public long diskBytes() {
        return disks.stream().mapToLong(DiskUse::usedBytes).sum();
    }

    /** Sets the number of verifications that would be removed before any refusal. */
    public void setIdleVerifications(long count) {
        idleVerifications = count;
    }

    long idleVerificationBytes() {
        return idleVerifications * Limits.VERIFICATION_BYTES;
    }

    private StoreState store() {
        Map<String, Long> blocked = blockedDirectories.stream().collect(Collectors.toMap(name -> name, this::movable));
        return new StoreState(isBeyondStockLimit, blocked, disks);
    }

    public UsageSnapshot snapshot() {
        TickReadings latest = readings;
        return new UsageSnapshot(
                Amounts.from(this::current),
                Amounts.from(this::afterFailover),
                indexBytes.get(),
                store(),
                unpacks.get() - latest.oldUnpacks,
                latest.maxReplicas,
                latest.isHeapNearlyFull);
    }

    /**
     * Whether any kind of state has grown or shrunk by more than {@code replanBytes} since the
     * snapshot. This method allocates nothing.
     */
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
        long pinned = inCoordinator.get(kind.ordinal()) + (kind == Kind.TRANSACTIONAL_IDS ? idsAsPacked() : 0);
        return bytes.get(kind.ordinal()) + (long) (pinned * readings.failoverFactor);
    }

    /** Returns the bytes that {@link #ids} are expected to take if all finished ones are packed. */
    private long idsAsPacked() {
        return ids.bytes(IdTotals.PACKED_BYTES)
                + unfinishedIds * (ObjectSizes.HERE.transactionalId() - IdTotals.PACKED_BYTES);
    }

    public long inCoordinator(Kind kind) {
        return inCoordinator.get(kind.ordinal()) + (kind == Kind.TRANSACTIONAL_IDS ? idBytes() : 0);
    }

    public long packed() {
        return current(Kind.PACKED);
    }

    /** Returns the bytes of all entries and transaction state. */
    public long all() {
        return Amounts.from(this::current).all();
    }

    /** Returns the bytes that producer state would take if no entry were packed. */
    public long allAsUnpacked() {
        return all() - packed() + packedEntries() * Limits.ENTRY_BYTES;
    }

    public long packedEntries() {
        return packedEntries.get();
    }

    public long storedEntries() {
        return storedEntries.get();
    }

    /** Returns the size in bytes of the store's files. */
    public long storeBytes() {
        return storeBytes.get();
    }

    /** Returns the bytes of the packed entries in the heap, which could move to disk. */
    public long movable() {
        return packed() - indexBytes.get();
    }

    /** Returns the part of {@link #movable()} that belongs to the logs of one log directory. */
    public long movable(String directory) {
        AtomicLong ofDirectory = movableByDirectory.get(directory);
        return ofDirectory == null ? 0 : ofDirectory.get();
    }

    /** Returns the log directories whose logs have packed entries in the heap. */
    public List<String> directoriesWithMovable() {
        return movableByDirectory.keySet().stream()
                .filter(directory -> movable(directory) > 0)
                .toList();
    }

    public long addedEntries() {
        return addedEntries.get();
    }

    public long unpacks() {
        return unpacks.get();
    }

    /** Whether no entry is packed, and all producer state fits into the budget. */
    public boolean isBelowBudget(Limits limits) {
        return packedEntries() == 0 && all() <= limits.budget();
    }
}
