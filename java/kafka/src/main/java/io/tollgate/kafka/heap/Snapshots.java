package io.tollgate.kafka.heap;

import io.tollgate.kafka.broker.ProducerState;
import io.tollgate.kafka.log.AgentLog;
import io.tollgate.kafka.pack.Block;
import io.tollgate.kafka.pack.DamagedException;
import io.tollgate.kafka.pack.PackedEntry;
import io.tollgate.kafka.pack.ProducerMap;
import io.tollgate.kafka.pack.SplitSnapshot;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Saves and loads the entries of logs that are too large for Kafka's own code. Kafka calls it with
 * the log's lock, unless it is still loading the log.
 */
public final class Snapshots {
    /**
     * So many entries are packed at once. More would change too many blocks if their IDs scatter.
     */
    private static final int ENTRIES_IN_PART = 4_096;

    private static final int BLOCKS_IN_PART = 32;
    /** DescribeProducers shows no more packed entries of a partition. */
    private static final int MOST_LISTED = 10_000;
    /** All partitions together show this part of what their snapshots may hold. */
    private static final int LISTED_DIVISOR = 4;

    /** A load may always take this part of the budget to sort a snapshot. */
    private static final int LEAST_BUFFER_DIVISOR = 16;

    private final CurrentThresholds current;
    private final TrackedLogs logs;
    private final Usage usage;
    private final SnapshotShares shares;
    private final LogEvents events;
    private final Forgetter forgetter;
    /** The bytes that loads have reserved to sort their snapshots. */
    private final AtomicLong buffers = new AtomicLong();
    /**
     * A later change of the mode leaves packed entries in the heap, and a reload must keep them.
     */
    private volatile boolean hasEnforced;
    /**
     * By the latest settings. Kafka writes its last snapshots after the broker's guard has stopped.
     */
    private volatile boolean enforces;

    Snapshots(
            CurrentThresholds current,
            TrackedLogs logs,
            Usage usage,
            SnapshotShares shares,
            LogEvents events,
            Forgetter forgetter) {
        this.current = current;
        this.logs = logs;
        this.usage = usage;
        this.shares = shares;
        this.events = events;
        this.forgetter = forgetter;
    }

    void configure(Policy policy) {
        enforces = policy.enforces();
        if (policy.enforces()) {
            shares.configure(policy.ofSnapshots());
            hasEnforced = true;
        }
    }

    /** If not, no log has packed entries. */
    public boolean hasEnforced() {
        return hasEnforced;
    }

    void tick(Policy policy) {
        // Below the budget each snapshot is whole, so there is nothing to share.
        shares.update(usage.isBelowBudget(policy.limits()) ? List.of() : logs.all());
    }

    void sweep() {
        shares.sweep(logs.all());
    }

    /** How many packed entries of a partition DescribeProducers shows. */
    public int mostListed() {
        return (int) Math.min(MOST_LISTED, shares.level() / LISTED_DIVISOR);
    }

    /** @return false if Kafka is to write the snapshot */
    public boolean write(Object manager, Path file, boolean sync) throws IOException {
        ProducerState state = logs.stateOf(manager);
        ProducerMap<?> producers = state.producers();
        boolean hasPacked = !producers.packed().isEmpty();
        if (!hasPacked && !enforces) {
            shares.set(state, producers.size());
            return false;
        }
        long most = shares.grant(state, logs.isLoading(manager) && usage.packedEntries() > 0);
        if (!hasPacked && most >= producers.size()) {
            return false;
        }
        SplitSnapshot.write(file, producers.freeze(), most, sync);
        return true;
    }

    /**
     * Loads a snapshot into the log's empty map, as packed entries.
     *
     * @param nowMs entries that have expired by then are left out
     * @return the entries with an open transaction, which Kafka has to add. Null if Kafka is to
     *     read the snapshot
     * @throws DamagedException if Kafka's own file is corrupt. Nothing was loaded then
     */
    public List<PackedEntry> read(Object manager, Path file, long nowMs) throws IOException {
        SplitSnapshot snapshot = SplitSnapshot.open(file);
        if (snapshot == null) {
            return null;
        }
        shares.set(logs.stateOf(manager), snapshot.entriesInSnapshot());
        if (snapshot.isSplit() && !hasEnforced) {
            reportLoss(logs.stateOf(manager), snapshot, "the heap's budget is not enforced");
            return null;
        }
        if (!snapshot.isSplit() && !events.isTooMuchAtOnce(snapshot.entriesInSnapshot())) {
            return null;
        }
        snapshot.checkSnapshot();
        Load load = new Load(logs.of(manager), nowMs);
        if (snapshot.isSplit()) {
            readPacked(snapshot, load);
        }
        long bufferBytes = reserveBuffer();
        try {
            snapshot.readSnapshot(bufferBytes, load::addBlock, load::add);
        } finally {
            buffers.addAndGet(-bufferBytes);
        }
        load.flush();
        if (!load.log.isLoading()) {
            events.reloaded(load.log);
        }
        return load.open;
    }

    /**
     * Half of what the state and other loads leave of the budget. Several threads may load at once.
     */
    private long reserveBuffer() {
        long budgetBytes = current.policy().ofSnapshots().budget();
        long free = budgetBytes - usage.all() - buffers.get();
        long bytes = Math.max(budgetBytes / LEAST_BUFFER_DIVISOR, free / 2);
        buffers.addAndGet(bytes);
        return bytes;
    }

    /** Kafka has loaded a snapshot, or found none. */
    public void loaded(Object manager) {
        ProducerState state = logs.stateOf(manager);
        shares.expired(state, state.producers().size());
    }

    private void readPacked(SplitSnapshot snapshot, Load load) {
        try {
            snapshot.readPacked(load::addBlock);
            load.flush();
        } catch (NoSuchFileException e) {
            reportLoss(load.log.state(), snapshot, "it is missing");
        } catch (DamagedException | IOException e) {
            load.discard();
            reportLoss(load.log.state(), snapshot, e instanceof IOException ? e.toString() : e.getMessage());
        }
    }

    private void reportLoss(ProducerState state, SplitSnapshot snapshot, String why) {
        forgetter.addLost(snapshot.entriesOnlyPacked());
        AgentLog.warn("Tollgate has lost packed producers of " + state.topic() + "-" + state.partition()
                + ": it cannot use " + snapshot.packedFile() + ", because " + why + ". Kafka's own snapshot has the"
                + " open transactions and the newest producers, and " + snapshot.entriesOnlyPacked() + " other"
                + " entries are forgotten. If one of those producers sends a batch again, it may be stored twice");
    }

    private final class Load {
        private final TrackedLog log;
        private final long nowMs;
        private final long expirationMs;
        private final List<PackedEntry> open = new ArrayList<>();
        private final List<PackedEntry> part = new ArrayList<>();
        private final List<Block> blocks = new ArrayList<>();

        Load(TrackedLog log, long nowMs) {
            this.log = log;
            this.nowMs = nowMs;
            this.expirationMs = log.state().expirationMs();
        }

        void addBlock(Block block) {
            if (block.mayHaveExpired(nowMs, expirationMs)) {
                block.entries().forEach(this::add);
            } else {
                blocks.add(block);
                if (blocks.size() == BLOCKS_IN_PART) {
                    flush();
                }
            }
        }

        void add(PackedEntry entry) {
            if (entry.hasOpenTransaction()) {
                open.add(entry);
            } else if (entry.isExpired(nowMs, expirationMs)) {
                events.expiredAtLoad(log, entry.producerId());
            } else {
                part.add(entry);
                if (part.size() == ENTRIES_IN_PART) {
                    flush();
                }
            }
        }

        void flush() {
            long entries = log.addLoaded(blocks, part);
            blocks.clear();
            part.clear();
            events.loadedPacked(log, entries);
        }

        void discard() {
            blocks.clear();
            part.clear();
            log.discardLoaded();
        }
    }
}
