package io.tollgate.kafka.lives;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.lives.RawBatch.Kind;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A start without the newest packed file. Each step also compares the broker with its twin. */
class LostFileTest {
    private static final int FLOOD = 500;

    private final PrintStream standardError = System.err;
    private Twins twins;
    private Broker broker;
    private Partition orders;

    @BeforeEach
    void create(@TempDir Path folder) throws Exception {
        twins = new Twins(System.getProperty("java.class.path"), folder);
        System.setErr(new PrintStream(twins.log, true));
        twins.guardedDisk.clear();
        twins.stockDisk.clear();
        broker = new Broker(twins, new Random(1), 40L * Life.ENTRY_BYTES, false);
        orders = broker.partitions.get(0);
        start();
    }

    @AfterEach
    void close() throws Exception {
        System.setErr(standardError);
        broker.abandon();
    }

    @Test
    void only_the_transactions_of_the_intact_snapshot_are_open_although_a_marker_is_compacted_away() throws Exception {
        write(Kind.TRANSACTIONAL, 7);
        roll();
        write(Kind.COMMIT, 7);
        broker.setClock(broker.nowMs() + 2L * Log.DAY_MS);
        broker.step(orders, Log::expire, null);
        flood();
        roll();
        for (int round = 0; round < 3; round++) {
            orders.histories.compacted();
            broker.step(orders, log -> log.compact(false), null);
        }
        assertFalse(orders.batchOffsets().contains(1L), "the cleaner has kept the marker");
        long openOffset = orders.stock.endOffset();
        write(Kind.TRANSACTIONAL, 8);

        restartWithoutNewestFiles(2);
        assertEquals(1, orders.guarded.openTransactions());
        assertEquals(openOffset, orders.guarded.lastStableOffset());
    }

    @Test
    void the_fallback_has_the_producers_whose_records_retention_has_deleted() throws Exception {
        deleteFloodAndRoll();
        restartWithoutNewestFiles(1);
        assertEquals(FLOOD + 3, orders.guarded.entryCount());
        assertEquals(0, broker.agent.forgotten());

        // That start has written the file again. A clean stop would write it, too.
        broker.story.clear();
        broker.cleanFiles(new Crash(0, null));
        start();
        assertFalse(broker.story.toString().contains("has lost"), broker.story::toString);
    }

    @Test
    void without_a_fallback_the_count_has_just_the_producers_that_the_replay_did_not_find() throws Exception {
        deleteFloodAndRoll();
        restartWithoutNewestFiles(2);
        assertTrue(broker.agent.forgotten() > FLOOD / 2, broker.story::toString);
        assertEquals(FLOOD + 3, orders.guarded.entryCount() + broker.agent.forgotten());
        assertEquals(1, orders.guarded.openTransactions());
        assertFalse(broker.story.toString().contains("rebuilds"), broker.story::toString);
    }

    private void deleteFloodAndRoll() throws Exception {
        write(Kind.TRANSACTIONAL, 7);
        flood();
        roll();
        long end = orders.stock.endOffset();
        broker.step(orders, log -> log.deleteBefore(end), null);
        write(Kind.NON_TRANSACTIONAL, 8);
        roll();
        write(Kind.NON_TRANSACTIONAL, 9);
        roll();
    }

    private void write(Kind kind, long producerId) throws Exception {
        broker.replicate(orders, List.of(new RawBatch(kind, producerId, (short) 0, 0, 1, broker.nowMs(), 0)), null);
    }

    private void flood() throws Exception {
        broker.replicate(orders, orders.clients.flood(FLOOD, 0), null);
        broker.tick();
    }

    private void roll() throws Exception {
        broker.step(orders, Log::roll, null);
        broker.step(orders, Log::runBackground, null);
        broker.cleanFiles(null);
    }

    private void restartWithoutNewestFiles(int count) throws Exception {
        broker.stop(null);
        List<Path> files = Partition.files(orders.guardedFolder, Disk::isPacked);
        for (Path file : files.subList(files.size() - count, files.size())) {
            twins.guardedDisk.harmed.add(file, Excuse.DAMAGED_FILE);
            twins.guardedDisk.lose(file);
        }
        start();
    }

    private void start() throws Exception {
        broker.startAgent();
        broker.join(Map.of("log.cleaner.enable", "false", "process.roles", "broker"));
        broker.load(broker.partitions, null);
        broker.endStartup();
    }
}
