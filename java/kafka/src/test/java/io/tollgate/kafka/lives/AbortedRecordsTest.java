package io.tollgate.kafka.lives;

import static org.junit.jupiter.api.Assertions.assertEquals;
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

/**
 * Kafka replays no records if a truncation finds a log without entries. If it has cut off an abort
 * marker, the last stable offset then lies beyond the aborted records, and consumers read them.
 */
class AbortedRecordsTest {
    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, String> SETTINGS = Map.of(
            "log.cleaner.enable", "false",
            "process.roles", "broker");

    private final PrintStream standardError = System.err;
    private Broker broker;

    @BeforeEach
    void create(@TempDir Path folder) throws Exception {
        Twins twins = new Twins(System.getProperty("java.class.path"), folder);
        System.setErr(new PrintStream(twins.log, true));
        twins.guardedDisk.clear();
        twins.stockDisk.clear();
        broker = new Broker(twins, new Random(1), 40L * Life.ENTRY_BYTES, false);
    }

    @AfterEach
    void close() throws Exception {
        System.setErr(standardError);
        broker.abandon();
    }

    @Test
    void a_transaction_opens_again_when_its_marker_is_truncated_after_a_flood_and_a_restart() throws Exception {
        Partition orders = broker.partitions.get(0);
        Partition flooded = broker.partitions.get(1);
        start();
        // The last record has the oldest time, so its entry is the first to expire.
        broker.replicate(
                orders,
                List.of(batch(Kind.TRANSACTIONAL, 7, 0), batch(Kind.ABORT, 7, 0), batch(Kind.NON_TRANSACTIONAL, 8, 20)),
                null);
        broker.setClock(broker.nowMs() + HOUR_MS);
        for (int minute = 0; minute < 5; minute++) {
            broker.tick();
        }
        broker.replicate(flooded, flooded.clients.flood(5_000, 0), null);
        broker.tick();
        assertTrue(flooded.guarded.storedEntries() > 0, "the flood has not reached the disk");

        broker.stop(null);
        broker.setClock(broker.nowMs() + 10 * HOUR_MS);
        start();
        broker.truncate(orders, 1, null);
        assertTrue(orders.guarded.status().contains("stable 0,"), orders.guarded.status());
    }

    /** With KRaft, a dynamic config applies only after the logs have loaded. */
    @Test
    void the_same_holds_if_a_start_has_a_longer_expiration_than_the_one_that_emptied_the_file() throws Exception {
        emptyFileByShortExpiration();
        broker.stop(null);
        broker.setExpiration(Log.DAY_MS);
        assertTransactionOpensAgainAfterStart();
    }

    /** A shutdown may write the latest snapshot again, with the entries that the log has then. */
    @Test
    void the_same_holds_if_the_expiration_is_raised_before_the_stop() throws Exception {
        emptyFileByShortExpiration();
        broker.setExpiration(Log.DAY_MS);
        broker.stop(null);
        assertTransactionOpensAgainAfterStart();
    }

    private void emptyFileByShortExpiration() throws Exception {
        Partition orders = broker.partitions.get(0);
        start();
        broker.replicate(orders, List.of(batch(Kind.TRANSACTIONAL, 1, 23), batch(Kind.ABORT, 1, 23)), null);
        broker.replicate(orders, orders.clients.flood(100, 0), null);
        // These take all places in Kafka's snapshot, and will have expired at the next start.
        broker.replicate(orders, orders.clients.flood(20, 23 * HOUR_MS), null);
        broker.tick();
        broker.step(orders, Log::roll, null);
        broker.step(orders, Log::runBackground, null);

        broker.setExpiration((int) HOUR_MS);
        broker.setClock(broker.nowMs() + 2 * HOUR_MS);
        broker.step(orders, Log::expire, null);
        broker.cleanFiles(null);
    }

    private void assertTransactionOpensAgainAfterStart() throws Exception {
        Partition orders = broker.partitions.get(0);
        start();
        assertEquals(0, orders.guarded.producerIdCount(), "the entries are back");
        broker.truncate(orders, 1, null);
        assertEquals(0, orders.guarded.lastStableOffset());
    }

    private RawBatch batch(Kind kind, long producerId, int hoursAgo) {
        return new RawBatch(kind, producerId, (short) 0, 0, 1, broker.nowMs() - hoursAgo * HOUR_MS, 0);
    }

    private void start() throws Exception {
        broker.startAgent();
        broker.join(SETTINGS);
        broker.load(broker.partitions, null);
        broker.endStartup();
    }
}
