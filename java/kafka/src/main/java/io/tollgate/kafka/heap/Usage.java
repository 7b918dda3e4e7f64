package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.Coordinator.Bytes;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The bytes of all producer state. Each log reports its size when the agent has changed it or heard
 * of new state. Other changes, such as the end of a transaction, show after the next tick.
 */
final class Usage {
    /** Until so many entries are packed, their mean says little. */
    private static final int ENTRIES_FOR_MEAN = 1_000;

    private static final int USUAL_PACKED_BYTES = 16;

    private final AtomicLong unpacked = new AtomicLong();
    private final AtomicLong packed = new AtomicLong();
    private final AtomicLong packedEntries = new AtomicLong();
    private final AtomicLong transactionsInLogs = new AtomicLong();
    private final AtomicLong transactionsInCoordinator = new AtomicLong();
    private final AtomicLong announced = new AtomicLong();
    private final AtomicLong transactionalIds = new AtomicLong();
    private final AtomicLong sensors = new AtomicLong();
    private final AtomicLong everAdded = new AtomicLong();
    private volatile long latestBytesPerEntry;
    private volatile double takeoverFactor = 1;

    /** A log has changed. */
    void replace(Size before, Size after) {
        add(unpacked, after.unpackedBytes() - before.unpackedBytes());
        add(packed, after.packedBytes() - before.packedBytes());
        add(packedEntries, after.packedEntries() - before.packedEntries());
        add(transactionsInLogs, after.transactionBytes() - before.transactionBytes());
    }

    /** All request threads share the sums, and most changes touch only one. */
    private static void add(AtomicLong sum, long difference) {
        if (difference != 0) {
            sum.addAndGet(difference);
        }
    }

    /** Kafka has added or loaded entries. */
    void addEntries(long count) {
        everAdded.addAndGet(count * bytesPerEntry());
    }

    void addTransactionalId(long bytes) {
        transactionalIds.addAndGet(bytes);
    }

    /** Requests name partitions that the coordinator may add. Only refusals rest on that. */
    void announcePartitions(long bytes, long mostBytes) {
        announced.updateAndGet(sum -> Math.min(sum + bytes, mostBytes));
    }

    /** @param takeoverFactor by which this would grow if the broker led all that it replicates */
    void setCoordinator(Bytes measured, double takeoverFactor) {
        transactionalIds.set(measured.ofIds());
        transactionsInCoordinator.set(measured.ofTransactions());
        announced.set(0);
        this.takeoverFactor = takeoverFactor;
    }

    /** @return the new sum */
    long addSensors(long bytes) {
        return sensors.addAndGet(bytes);
    }

    /** The sensors of client quotas. They are no producer state, so no other sum has them. */
    long sensors() {
        return sensors.get();
    }

    /** What the entries took that were packed last. */
    void setLatestBytesPerEntry(long bytes) {
        latestBytesPerEntry = bytes;
    }

    /**
     * What a new entry will take when it is packed. Clients choose IDs and times, so the latest
     * entries may take far more than the mean.
     */
    long bytesPerEntry() {
        long entries = packedEntries.get();
        long mean = entries < ENTRIES_FOR_MEAN ? USUAL_PACKED_BYTES : (packed.get() + entries - 1) / entries;
        return Math.max(mean, latestBytesPerEntry);
    }

    /** Entries that could be packed. */
    long unpacked() {
        return unpacked.get();
    }

    long packed() {
        return packed.get();
    }

    long packedEntries() {
        return packedEntries.get();
    }

    long ofCoordinator() {
        return transactionalIds.get() + transactionsInCoordinator.get();
    }

    /** What so many bytes in this coordinator stand for, with those of the other coordinators. */
    long withTakeover(long bytes) {
        return (long) (bytes * takeoverFactor);
    }

    /**
     * The room that stays free for the state of other coordinators. It is a guess, so it may lead
     * to packing and to refusals, but never to forgetting.
     */
    long forTakeover() {
        long own = ofCoordinator();
        return withTakeover(own) - own;
    }

    /** Open transactions and verifications, after a takeover. */
    long ofTransactions() {
        return transactionsInLogs.get() + withTakeover(transactionsInCoordinator.get()) + announced.get();
    }

    /** After a takeover. */
    long ofTransactionalIds() {
        return withTakeover(transactionalIds.get());
    }

    /** State that can be neither packed nor forgotten. */
    long fixed() {
        return transactionsInLogs.get() + ofCoordinator();
    }

    /** The same with what is likely to come. */
    long fixedAhead() {
        return ofTransactions() + ofTransactionalIds();
    }

    /** State that packing makes no smaller. */
    long firm() {
        return packed() + fixed();
    }

    long all() {
        return unpacked() + firm();
    }

    /** Whether nothing is packed, and nothing has to be. */
    boolean isBelowBudget(Limits limits) {
        return packedEntries() == 0 && all() <= limits.budget();
    }

    /** Whether the sensors of client quotas endanger the heap. */
    boolean hasTooManySensors(Limits limits) {
        return sensors() >= limits.forSensors(all());
    }

    /** The packed size of all entries that were ever added or loaded. */
    long everAdded() {
        return everAdded.get();
    }
}
