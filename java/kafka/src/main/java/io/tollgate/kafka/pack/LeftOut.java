package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.PackedEntry.NONE;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Estimates the newest producer entries that would not fit into Kafka's snapshot, and so would be
 * lost if the agent were removed. A {@link Selection} makes the real choice. This class is cheaper:
 * it reads only the summaries of the packed {@link Block}s and a sample of the unpacked entries. It
 * errs towards newer entries.
 *
 * <p>Entries are of two <i>kinds</i>, transactional and non-transactional. Within a kind, the newer
 * entry has the higher {@linkplain PackedEntry#rank rank}. A snapshot's <i>capacity</i> is the
 * number of entries that it may have beside those with an open transaction.
 */
public final class LeftOut {
    /**
     * The divisor that gives the part of a snapshot's capacity on which the estimate relies. A
     * {@link Selection} also works from a sample, so it may not fill all capacity with the newest.
     */
    private static final int SAFETY_DIVISOR = 2;

    /**
     * The maximum number of blocks that are decoded for each kind of entry. A block is decoded only
     * if its entries exceed the remaining capacity.
     */
    private static final int MAX_DECODED_BLOCKS = 8;

    /**
     * A group of {@code count} entries of one kind, whose ranks are at most {@code rank}.
     *
     * @param block the block that holds these entries, or null if they are unpacked or decoded
     */
    private record Group(long rank, long count, Block block) {}

    private final List<Group> nonTransactional = new ArrayList<>();
    private final List<Group> transactional = new ArrayList<>();
    private final PackedEntries packed;

    LeftOut(PackedEntries packed) {
        this.packed = packed;
    }

    /**
     * Adds a sampled unpacked entry.
     *
     * @param count the number of unpacked entries that the sample stands for. The sample is the
     *     most recently used of them
     */
    void add(PackedEntry sample, long count) {
        (sample.isTransactional() ? transactional : nonTransactional).add(new Group(sample.rank(), count, null));
    }

    /**
     * Returns, for each kind of entry that does not fit completely, a stand-in for the newest entry
     * that is left out. Only a stand-in's kind and rank have a meaning. Call this method only once.
     * It needs no lock.
     *
     * @param capacity the number of entries that a snapshot may have beside its open transactions
     */
    public List<PackedEntry> youngest(long capacity) {
        for (Block block : packed.blocks()) {
            transactional.add(new Group(block.newestTimeMs(), block.transactionalCount(), block));
            nonTransactional.add(
                    new Group(block.highestNonTransactionalRank(), block.count() - block.transactionalCount(), block));
        }
        long safeCapacity = capacity / SAFETY_DIVISOR;
        Group ofTransactional = firstBeyond(transactional, true, safeCapacity);
        Group ofNonTransactional = firstBeyond(
                nonTransactional,
                false,
                Math.max(
                        0,
                        safeCapacity
                                - transactional.stream().mapToLong(Group::count).sum()));
        List<PackedEntry> youngest = new ArrayList<>();
        if (ofTransactional != null) {
            youngest.add(new PackedEntry(0, (short) 0, 0, ofTransactional.rank, NONE, new long[0]));
        }
        if (ofNonTransactional != null) {
            youngest.add(new PackedEntry(0, (short) 0, NONE, 0, NONE, new long[] {0, ofNonTransactional.rank, 0, 0}));
        }
        return youngest;
    }

    /** Returns the newest group that does not fit into the capacity, or null if all groups fit. */
    private static Group firstBeyond(List<Group> groups, boolean areTransactional, long capacity) {
        Queue<Group> newestFirst =
                new PriorityQueue<>(Comparator.comparingLong(Group::rank).reversed());
        newestFirst.addAll(groups);
        long remaining = capacity;
        int decoded = 0;
        while (!newestFirst.isEmpty()) {
            Group group = newestFirst.remove();
            if (group.count <= remaining) {
                remaining -= group.count;
            } else if (group.block != null && decoded++ < MAX_DECODED_BLOCKS) {
                group.block.entries().stream()
                        .filter(entry -> entry.isTransactional() == areTransactional)
                        .forEach(entry -> newestFirst.add(new Group(entry.rank(), 1, null)));
            } else {
                return group;
            }
        }
        return null;
    }
}
