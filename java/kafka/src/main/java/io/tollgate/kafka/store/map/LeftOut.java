package io.tollgate.kafka.store.map;

import static io.tollgate.kafka.store.block.PackedEntry.NONE;

import io.tollgate.kafka.store.block.Block;
import io.tollgate.kafka.store.block.Chunk;
import io.tollgate.kafka.store.block.PackedEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Estimates how recent the entries are that a broker would lose if the agent were removed.
 *
 * <p>The agent limits each of Kafka's snapshots to a <i>capacity</i>: a number of entries, beside
 * those with an open transaction. A snapshot gets the newest entries, and leaves the older ones
 * out. {@code Selection} makes that choice. This class predicts the <i>boundary</i>: the newest
 * entry that is left out. It does so cheaply, without decoding most entries. If it errs, it reports
 * the lost entries as too recent.
 *
 * <p>Entries are of two <i>kinds</i>, transactional and non-transactional. Within a kind, the newer
 * entry has the higher {@linkplain PackedEntry#rank rank}.
 */
public final class LeftOut {
    /**
     * The estimate's safety margin: it assumes only half of the capacity. The unpacked entries are
     * only sampled, and a shutdown keeps an earlier snapshot that has most of the capacity.
     */
    private static final int SAFETY_DIVISOR = 2;

    /**
     * The maximum number of packed {@link Block}s that the estimate decodes for each kind of entry.
     * It decodes only blocks at the boundary.
     */
    private static final int MAX_DECODED_BLOCKS = 8;

    /**
     * A group of {@code count} entries of one kind, whose ranks are at most {@code rank}.
     *
     * @param block the block that holds these entries, or null if they are unpacked, decoded or on
     *     disk
     */
    private record Group(long rank, long count, Block block) {}

    private final List<Group> nonTransactional = new ArrayList<>();
    private final List<Group> transactional = new ArrayList<>();
    private final List<Chunk> chunks;

    LeftOut(List<Chunk> chunks) {
        this.chunks = chunks;
    }

    /**
     * Adds a group of unpacked entries. All count as having the kind and the rank of {@code
     * sample}, the most recently used one among them.
     *
     * @param count the number of entries in the group
     */
    void add(PackedEntry sample, long count) {
        (sample.isTransactional() ? transactional : nonTransactional).add(new Group(sample.rank(), count, null));
    }

    /**
     * Returns the boundary for each kind of which a snapshot would leave out some entries. Each
     * boundary is a dummy entry, in which only the kind and the rank have a meaning. Call this
     * method only once. It needs no lock.
     *
     * @param capacity the number of entries that a snapshot may have beside its open transactions
     */
    public List<PackedEntry> youngest(long capacity) {
        for (Chunk chunk : chunks) {
            // An extent is readable only under the log's lock.
            Block block = chunk instanceof Block inHeap ? inHeap : null;
            transactional.add(new Group(chunk.highestRank(true), chunk.count(true), block));
            nonTransactional.add(new Group(chunk.highestRank(false), chunk.count(false), block));
        }
        Group ofTransactional = firstBeyond(transactional, true, safePlaces(capacity, nonTransactional));
        Group ofNonTransactional = firstBeyond(nonTransactional, false, safePlaces(capacity, transactional));
        List<PackedEntry> youngest = new ArrayList<>();
        if (ofTransactional != null) {
            youngest.add(new PackedEntry(0, (short) 0, 0, ofTransactional.rank, NONE, new long[0]));
        }
        if (ofNonTransactional != null) {
            youngest.add(new PackedEntry(0, (short) 0, NONE, 0, NONE, new long[] {0, ofNonTransactional.rank, 0, 0}));
        }
        return youngest;
    }

    /**
     * Returns the places that the estimate gives to one kind: half, and what the other kind does
     * not need of its half. All entries that are newer than both boundaries then fit together.
     */
    private static long safePlaces(long capacity, List<Group> otherKind) {
        long safeCapacity = capacity / SAFETY_DIVISOR;
        long others = otherKind.stream().mapToLong(Group::count).sum();
        return safeCapacity - Math.min(others, safeCapacity / 2);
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
