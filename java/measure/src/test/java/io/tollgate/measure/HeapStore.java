package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.client.ClientRun;
import io.tollgate.measure.Day.Ids;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the store: its CPU time beside a stock broker's, its growth and its open files. Times are
 * only reported.
 */
class HeapStore {
    private static final boolean IS_QUICK = Boolean.getBoolean("tollgate.quick");
    private static final int SIZE_DIVISOR = IS_QUICK ? 4 : 1;

    private static final int HEAP_MB = 512;
    /** A budget that is small beside each flood, so that the flood's first tenth moves, too. */
    private static final int SMALL_BUDGET_MB = 1;
    /** The budget beside thousands of partitions. */
    private static final int WIDE_BUDGET_MB = 4;
    /** Producers that exceed the heap's stock limit. */
    private static final int BEYOND_STOCK_LIMIT = 2 * MILLION;

    private static final int TURNS = 10;
    private static final int SAMPLE = 1_000;
    private static final double MOST_GROWTH = 25;
    private static final int MOST_FILES_FOR_PARTITION = 2;

    /** A broker and the flood of one of its topics. */
    private record Side(Probed probed, DayFlood flood) implements AutoCloseable {
        Side(Probed probed, Day day) throws IOException, InterruptedException {
            this(probed, new DayFlood(probed.broker(), day));
        }

        BrokerProcess broker() {
            return probed.broker();
        }

        @Override
        public void close() throws IOException {
            flood.close();
        }
    }

    private interface Work {
        void run(Side side, int times) throws Exception;
    }

    private static final Work APPEND = (side, times) -> side.flood.replicate(side.probed.probe(), times);
    private static final Work SEND = (side, times) -> side.flood.send(times);
    private static final Work RETRY = (side, times) -> side.flood.retryInside(side.probed.probe(), times);

    /**
     * A flood of one partition.
     *
     * @param micros the CPU time for each entry
     * @param cpuRatio the CPU time of the whole flood, divided by that of its first tenth
     * @param bytesRatio the same for the bytes that the store has written
     */
    private record Growth(double micros, double cpuRatio, double bytesRatio, double longestWaitMs) {}

    @TempDir
    Path directory;

    @Test
    void a_new_producer_and_a_retry() throws Exception {
        int appended = MILLION / 2 / SIZE_DIVISOR;
        int sent = 200_000 / SIZE_DIVISOR;
        int retries = 100_000 / SIZE_DIVISOR;
        Day day = Day.endingNow("flooded", 20, Ids.ASCENDING, MILLION + appended + 2 * sent);
        try (Probed withoutAgent = start(BrokerProcess.builder("heap-store-stock"), Probed.STOCK_HEAP_MB);
                Probed withAgent = guarded(SMALL_BUDGET_MB);
                Side stock = new Side(withoutAgent, day);
                Side guarded = new Side(withAgent, day)) {
            // From here on, each new entry costs a move to disk, and most retries come from there.
            inTurns(stock, guarded, APPEND, MILLION);
            Eventually.assertAbove(0.8 * MILLION, () -> Guarded.total(guarded.broker(), "StoredEntries"));
            List<String> append = cost("a new producer, inside the broker", stock, guarded, APPEND, appended);
            inTurns(stock, guarded, SEND, sent);
            List<String> send = cost("a new producer, 20 in each request", stock, guarded, SEND, sent);
            inTurns(stock, guarded, RETRY, retries);
            List<String> retry = cost("a retry, inside the broker", stock, guarded, RETRY, retries);
            for (Side side : List.of(stock, guarded)) {
                assertEquals(side.flood.sent(), side.broker().producerIdCount());
            }
            Probed.assertNothingLost(guarded.broker());
            DocsPart.show(List.of(List.of("CPU time, µs", "stock", "on disk", "ratio"), append, send, retry));
        }
    }

    private static List<String> cost(String what, Side stock, Side guarded, Work work, int times) throws Exception {
        awaitIdle(stock, guarded);
        CpuTime ofStock = new CpuTime(stock.broker());
        CpuTime ofGuarded = new CpuTime(guarded.broker());
        inTurns(stock, guarded, work, times);
        awaitIdle(stock, guarded);
        double stockUs = ofStock.nanos() / 1e3 / times;
        double guardedUs = ofGuarded.nanos() / 1e3 / times;
        return List.of(what, format("%.2f", stockUs), format("%.2f", guardedUs), format("%.2f", guardedUs / stockUs));
    }

    private static void awaitIdle(Side stock, Side guarded) throws Exception {
        CpuTime.awaitIdle(stock.broker());
        CpuTime.awaitIdle(guarded.broker());
    }

    /** Short turns let a busy machine slow both brokers alike. */
    private static void inTurns(Side stock, Side guarded, Work work, int times) throws Exception {
        for (int turn = 0; turn < TURNS; turn++) {
            work.run(turn % 2 == 0 ? stock : guarded, times / TURNS);
            work.run(turn % 2 == 0 ? guarded : stock, times / TURNS);
        }
    }

    @Test
    void ten_times_the_entries() throws Exception {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(
                "flood",
                "CPU time of each, µs",
                "CPU time, in times the first tenth's",
                "bytes written, likewise",
                "longest wait of another writer, ms"));
        List<Double> bytesRatios = new ArrayList<>();
        try (Probed guarded = guarded(SMALL_BUDGET_MB)) {
            grow(guarded, "stays", Ids.ASCENDING, BEYOND_STOCK_LIMIT);
            // This flood warms the compiler up, and pushes the rest of the first one to disk.
            growAndExpire(guarded, "warm-up", Ids.RANDOM, 200_000);
            for (Ids ids : List.of(Ids.ASCENDING, Ids.RANDOM)) {
                int entries = (ids == Ids.RANDOM ? 2 : 10) * MILLION / SIZE_DIVISOR;
                String name = ids.name().toLowerCase(Locale.ROOT);
                Growth growth = growAndExpire(guarded, name, ids, entries);
                rows.add(List.of(
                        format("%,d %s IDs", entries, name),
                        format("%.2f", growth.micros()),
                        format("%.1f", growth.cpuRatio()),
                        format("%.1f", growth.bytesRatio()),
                        format("%.1f", growth.longestWaitMs())));
                bytesRatios.add(growth.bytesRatio());
            }
        }
        DocsPart.show(rows);
        assertTrue(bytesRatios.stream().allMatch(ratio -> ratio <= MOST_GROWTH), "bytes written: " + bytesRatios);
    }

    /** Expires the flood afterwards, so that its moves and merges do not count for the next one. */
    private static Growth growAndExpire(Probed side, String topic, Ids ids, int entries) throws Exception {
        Growth growth = grow(side, topic, ids, entries);
        side.probe().expire(topic, Probed.ALL_EXPIRED_MS);
        return growth;
    }

    private static Growth grow(Probed side, String topic, Ids ids, int entries) throws Exception {
        BrokerProcess broker = side.broker();
        try (DayFlood flood = new DayFlood(broker, Day.endingNow(topic, 1, ids, entries))) {
            CpuTime.awaitIdle(broker);
            long entriesBefore = broker.producerIdCount();
            long bytesBefore = writtenBytes(broker);
            CpuTime time = new CpuTime(broker);
            flood.replicate(side.probe(), 1);
            double tenthWaitMs = flood.replicateBesideWriter(side.probe(), entries / 10 - flood.sent());
            CpuTime.awaitIdle(broker);
            double tenthNanos = time.nanos();
            double tenthBytes = writtenBytes(broker) - bytesBefore;

            double waitMs = flood.replicateBesideWriter(side.probe(), entries - flood.sent());
            CpuTime.awaitIdle(broker);
            double nanos = time.nanos();
            double bytes = writtenBytes(broker) - bytesBefore;

            flood.retry(SAMPLE);
            assertEquals(entriesBefore + entries, broker.producerIdCount());
            Probed.assertNothingLost(broker);
            return new Growth(
                    nanos / 1e3 / entries, nanos / tenthNanos, bytes / tenthBytes, Math.max(tenthWaitMs, waitMs));
        }
    }

    private static long writtenBytes(BrokerProcess broker) throws Exception {
        return Guarded.total(broker, "StoreWrittenBytes");
    }

    @Test
    void many_partitions_with_a_small_leak_each() throws Exception {
        int partitions = 4_000 / SIZE_DIVISOR;
        Day day = Day.endingNow("wide", partitions, Ids.ASCENDING, 2 * BEYOND_STOCK_LIMIT);
        double files;
        try (Probed guarded = guarded(WIDE_BUDGET_MB);
                Side side = new Side(guarded, day)) {
            int withoutLeak = Proc.openFiles(side.broker());
            int most = mostOpenFiles(side, 3 * BEYOND_STOCK_LIMIT / 2);
            assertTrue(
                    Guarded.total(side.broker(), "StoredEntries") > side.flood.sent() / 2, "few entries are on disk");
            // A start adopts each log's packed file, which then stays open beside the newer run.
            guarded.stop();
            side.broker().start();
            side.flood.reconnect();
            most = Math.max(most, mostOpenFiles(side, BEYOND_STOCK_LIMIT));
            files = (double) (most - withoutLeak) / partitions;
        }
        ClientRun.tell("  %,d partitions: %.1f further open files for each", partitions, files);
        assertTrue(files <= MOST_FILES_FOR_PARTITION, "further open files for each partition: " + files);
    }

    /** Adds so many entries, and returns the most files that were open meanwhile. */
    private static int mostOpenFiles(Side side, int entries) throws Exception {
        int most = 0;
        for (int turn = 0; turn < TURNS; turn++) {
            APPEND.run(side, entries / TURNS);
            most = Math.max(most, Proc.openFiles(side.broker()));
        }
        RETRY.run(side, SAMPLE);
        assertEquals(side.flood.sent(), side.broker().producerIdCount());
        Probed.assertNothingLost(side.broker());
        return most;
    }

    private Probed guarded(int budgetMb) throws Exception {
        String share = Double.toString((double) budgetMb / HEAP_MB);
        return start(Guarded.broker("heap-store").property("producer.id.quota.heap.share", share), HEAP_MB);
    }

    /** A fixed young generation gives each broker a collection for the same amount of garbage. */
    private Probed start(BrokerBuilder builder, int heapMb) throws Exception {
        builder.heapMb(heapMb)
                .jvmArgument("-Xms" + heapMb + "m")
                .jvmArgument("-Xmn128m")
                .jvmArgument("-XX:+AlwaysPreTouch");
        return new Probed(builder, directory);
    }
}
