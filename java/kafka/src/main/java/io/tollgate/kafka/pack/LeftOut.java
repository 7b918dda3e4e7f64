package io.tollgate.kafka.pack;

import static io.tollgate.kafka.pack.PackedEntry.NONE;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Estimates the youngest entries that a {@link Selection} would leave out, from the summaries of
 * the blocks and a sample of the unpacked entries. It errs towards younger ones.
 */
public final class LeftOut {
    /** A selection rests on a sample, too, so only this part of its room is taken for sure. */
    private static final int SAFETY_DIVISOR = 2;

    /** So many blocks of each kind are decoded, where the room ends within them. */
    private static final int MAX_DECODED_BLOCKS = 8;

    /**
     * So many entries of one kind have at most this {@linkplain PackedEntry#rank rank}.
     *
     * @param block null unless they are those of a block
     */
    private record Group(long rank, long count, Block block) {}

    private final List<Group> nonTransactional = new ArrayList<>();
    private final List<Group> transactional = new ArrayList<>();
    private final PackedEntries packed;

    LeftOut(PackedEntries packed) {
        this.packed = packed;
    }

    /** @param count how many unpacked entries it stands for. It was used last of them */
    void add(PackedEntry sample, long count) {
        (sample.isTransactional() ? transactional : nonTransactional).add(new Group(sample.rank(), count, null));
    }

    /**
     * Call it once. It needs no lock.
     *
     * @param room the entries that a snapshot may have beside its open transactions
     * @return a stand-in for the youngest of each kind that finds no room. Only its rank is true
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

    /** @return null if all fit */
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
