package io.tollgate.kafka.keep.pack;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tollgate.kafka.broker.EndedTransactions;
import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.Simulation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.storage.internals.log.TxnMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ended transactions are merged only if the heap needs it, and never across the high watermark. */
class MergerTest extends Simulation {
    private static final int IN_BUDGET = (int) (BUDGET_BYTES / EndedTransactions.BYTES);

    /**
     * Ends transactions of two offsets each, from offset 0, and returns those that the log keeps.
     */
    private TreeMap<Long, TxnMetadata> end(FakeLog log, int count) {
        TreeMap<Long, TxnMetadata> ended = new TreeMap<>();
        for (long first = 0; first < 2L * count; first += 2) {
            TxnMetadata transaction = new TxnMetadata(1, first);
            transaction.lastOffset = OptionalLong.of(first + 1);
            ended.put(first, transaction);
            if (ended.size() > EndedTransactions.MAX) {
                synchronized (log) {
                    budget.merger().hasTooMany(log.in(budget), ended);
                }
            }
        }
        return ended;
    }

    @Test
    void all_logs_together_keep_one_budget_of_them() {
        assertEquals(IN_BUDGET, end(log("orders"), IN_BUDGET).size());
        assertEquals(EndedTransactions.MAX, end(log("events"), IN_BUDGET).size(), EndedTransactions.MAX);
    }

    @Test
    void a_quiet_log_loses_that_space_beyond_the_stock_limit() {
        TreeMap<Long, TxnMetadata> ended = end(log("orders"), IN_BUDGET);
        fill(log("flooded"), 0, STOCK + 1);
        idle(MINUTE);
        assertEquals(EndedTransactions.MAX, ended.size());
    }

    @Test
    void a_replay_at_startup_drops_those_below_the_stored_high_watermark(@TempDir Path disk) throws IOException {
        fill(log("flooded"), 0, STOCK + 1);
        Files.writeString(disk.resolve("replication-offset-checkpoint"), "0\n2\norders 10 4\norders 1 1000\n");
        FakeLog loading = new FakeLog("orders", 1);
        loading.directory = disk.resolve("orders-1");
        assertEquals(1_000, end(loading, 2_000).firstKey());
    }
}
