package io.tollgate.kafka.lives;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An episode of a {@link Life}: many transactions end while the high watermark stands still, and
 * then it catches up. The log must keep few of them, and yet have the last stable offset of its
 * stock twin. That offset may be lower only while the high watermark crosses the older ones, and
 * never lower than before the stall. In a mode that does not pack, the log must not differ at all.
 */
final class StalledHighWatermark {
    /**
     * The number of ended transactions that a log keeps after a merge.
     */
    private static final int MAX_KEPT = 256;

    private static final int ENDED_BYTES = 150;
    /** The number of the newest transactions, none of which the agent may merge. */
    private static final int NEWEST = MAX_KEPT - 2;

    private final Twins twins;
    private final Broker broker;
    private final LogOperations logs;
    private final Partition partition;
    private final Dice dice;

    StalledHighWatermark(Twins twins, Broker broker, LogOperations logs, Partition partition, Dice dice) {
        this.twins = twins;
        this.broker = broker;
        this.logs = logs;
        this.partition = partition;
        this.dice = dice;
    }

    /** @param mayMerge whether the broker's mode packs */
    void run(boolean mayMerge) throws Exception {
        broker.tell(mayMerge ? "stalled high watermark" : "stalled high watermark without packing", partition.name);
        // An open transaction would hold the last stable offset, and hide the ended ones.
        logs.replicate(partition, partition.clients.timeout(), null);
        // A replay brings these back, although they are stable.
        logs.replicate(partition, partition.clients.transactions(10, 2), null);
        long start = partition.stock.endOffset();
        broker.step(partition, log -> log.holdHighWatermark(true), null);
        int maxOpen = dice.oneOf(1, 4);
        twins.saw("overlapping ended transactions", maxOpen > 1 ? 1 : 0);
        List<RawBatch> batches = partition.clients.transactions(2 * MAX_KEPT, maxOpen);
        logs.replicate(partition, batches, null);
        checkCount(mayMerge);
        if (dice.chance(50)) {
            broker.tell("replay above a stalled high watermark", partition.name);
            logs.truncate(partition, partition.stock.endOffset() - 2, null);
            checkCount(mayMerge);
        }

        int stored = (int) (partition.stock.endOffset() - start);
        boolean hasCause = mayMerge && (broker.stockLimit.mayHaveBeenExceeded() || fillsQuarterOfHeap());
        catchUp(start, hasCause ? start + lengthOfOlder(batches.subList(0, stored)) : start);
        twins.saw("stall within the stock limit", mayMerge && !broker.stockLimit.mayHaveBeenExceeded() ? 1 : 0);
        broker.step(partition, log -> log.holdHighWatermark(false), null);
    }

    private boolean fillsQuarterOfHeap() throws Exception {
        return partition.stock.endedTransactions() > broker.heapBytes / 4 / ENDED_BYTES;
    }

    private void checkCount(boolean mayMerge) throws Exception {
        int kept = partition.guarded.endedTransactions();
        if (!mayMerge) {
            partition.assertSame("ended transactions", partition.stock.endedTransactions(), kept);
        } else if (kept > MAX_KEPT + broker.heapBytes / 4 / ENDED_BYTES) {
            throw new AssertionError(partition.name + " keeps " + kept + " ended transactions");
        }
    }

    /**
     * Returns the number of batches after which all transactions have ended, except those that are
     * still open and the {@link #NEWEST} that began last.
     */
    private static int lengthOfOlder(List<RawBatch> batches) {
        // A producer's first batch fixes its place in the map, and its marker sets the value.
        Map<Long, Integer> ends = new LinkedHashMap<>();
        for (int i = 0; i < batches.size(); i++) {
            ends.put(batches.get(i).producerId(), batches.get(i).isMarker() ? i + 1 : 0);
        }
        List<Integer> ended = new ArrayList<>(ends.values());
        ended.removeIf(end -> end == 0);
        return ended.stream().limit(ended.size() - NEWEST).max(Integer::compare).orElseThrow();
    }

    /** Moves the high watermark from {@code start} to the log's end, in steps. */
    private void catchUp(long start, long exactFrom) throws Exception {
        for (long offset = start; offset <= partition.stock.endOffset(); offset += 1 + dice.random.nextInt(50)) {
            partition.stock.setHighWatermark(offset);
            partition.guarded.setHighWatermark(offset);
            long ofStock = partition.stock.lastStableOffset();
            long ofGuarded = partition.guarded.lastStableOffset();
            boolean isDelayed = offset < exactFrom && ofGuarded < ofStock && ofGuarded >= start;
            if (!twins.excuses.useIf(isDelayed, Excuse.MERGED_TRANSACTIONS)) {
                partition.assertSame("last stable offset at a high watermark of " + offset, ofStock, ofGuarded);
            }
        }
    }
}
