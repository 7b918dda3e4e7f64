package io.tollgate.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.storage.internals.log.TxnMetadata;
import org.junit.jupiter.api.Test;

/** Compares a log's ended transactions with and without merges, as the high watermark moves. */
class EndedTransactionsTest {
    private static final int MANY = 10 * EndedTransactions.MAX;

    private final TreeMap<Long, TxnMetadata> stock = new TreeMap<>();
    private final TreeMap<Long, TxnMetadata> merged = new TreeMap<>();

    private long highWatermarkInReplay;

    @Test
    void a_replay_leaves_the_last_stable_offset_where_it_was() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            highWatermarkInReplay = random.nextInt(MANY);
            completeOverlapping(random);
            assertEquals(stable(stock, highWatermarkInReplay), stable(merged, highWatermarkInReplay), "seed " + seed);
        }
    }

    @Test
    void overlapping_transactions_never_become_stable_early() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            long end = completeOverlapping(random);
            assertEquals(EndedTransactions.MAX, merged.size());
            assertEquals(stock.firstKey(), merged.firstKey(), "seed " + seed);

            for (long highWatermark = 0; highWatermark < end; highWatermark += 1 + random.nextInt(20)) {
                assertTrue(stable(merged, highWatermark) <= stable(stock, highWatermark), "seed " + seed);
            }
            assertEquals(end, stable(merged, end), "seed " + seed);
        }
    }

    @Test
    void consumers_keep_up_with_a_high_watermark_that_always_lags() {
        long lag = 2 * MANY;
        for (long first = 0; first < 10 * lag; first += 2) {
            complete(first, first + 1);
            long highWatermark = Math.max(0, first - lag);
            assertTrue(stable(merged, highWatermark) >= highWatermark - lag, "at " + highWatermark);
        }
    }

    /** Begins anew, ends many transactions in any order, and returns the end offset. */
    private long completeOverlapping(Random random) {
        stock.clear();
        merged.clear();
        List<Long> open = new ArrayList<>();
        int maxOpen = 1 + random.nextInt(2 * EndedTransactions.MAX);
        long end = 0;
        while (stock.size() < MANY) {
            if (open.size() < maxOpen) {
                open.add(end++);
            } else {
                complete(open.remove(random.nextInt(open.size())), end++);
            }
        }
        return end;
    }

    private void complete(long firstOffset, long lastOffset) {
        for (TreeMap<Long, TxnMetadata> ended : List.of(stock, merged)) {
            TxnMetadata transaction = new TxnMetadata(1, firstOffset);
            transaction.lastOffset = OptionalLong.of(lastOffset);
            ended.put(firstOffset, transaction);
        }
        EndedTransactions.merge(merged, highWatermarkInReplay);
    }

    /** Moves the high watermark as Kafka does, and returns the last stable offset. */
    private static long stable(TreeMap<Long, TxnMetadata> ended, long highWatermark) {
        ended.values().removeIf(transaction -> transaction.lastOffset.getAsLong() < highWatermark);
        return ended.isEmpty() ? highWatermark : Math.min(highWatermark, ended.firstKey());
    }
}
