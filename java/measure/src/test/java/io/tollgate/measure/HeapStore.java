package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.measure.Day.Ids;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.management.AttributeNotFoundException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the store beside the baseline, which keeps the same entries packed in its heap. Both
 * brokers have the same heap and budget. The baseline is in mode pack, so that it forgets nothing.
 * Times are only reported, beside their aims.
 */
class HeapStore {
    private static final List<String> HEAD = List.of("", Probed.BASELINE, "with the store", "ratio", "aim");
    private static final boolean IS_QUICK = Boolean.getBoolean("tollgate.quick");
    private static final int SIZE_DIVISOR = IS_QUICK ? 4 : 1;

    private static final int HEAP_MB = 512;
    /** The budget of the day's broker. */
    private static final int BUDGET_MB = 32;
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
     * @param cpuRatio the CPU time of the whole flood, divided by that of its first tenth
     * @param bytesRatio the same for the bytes that the store has written
     * @param rollNanos the elapsed time of a roll for each entry
     */
    private record Growth(double micros, double cpuRatio, double bytesRatio, double longestWaitMs, double rollNanos) {}

    @TempDir
    Path directory;

    @Test
    void a_new_producer_and_a_retry() throws Exception {
        int appended = 6 * MILLION / SIZE_DIVISOR;
        int sent = 300_000 / SIZE_DIVISOR;
        int retries = 100_000 / SIZE_DIVISOR;
        Day day = Day.endingNow("flooded", 20, Ids.ASCENDING, 2 * (appended + sent + BEYOND_STOCK_LIMIT));
        try (Probed baseline = baseline(BUDGET_MB);
                Probed guarded = guarded(BUDGET_MB);
                Side before = new Side(baseline, day);
                Side now = new Side(guarded, day)) {
            // From here on, each new entry costs a move to disk.
            while (Guarded.total(now.broker(), "StoredEntries") == 0) {
                assertTrue(now.flood.sent() < 10 * MILLION, "no entry is on disk");
                inTurns(before, now, APPEND, MILLION);
            }
            List<String> append = cost("a new producer, inside the broker", before, now, APPEND, appended, "1.1");
            inTurns(before, now, SEND, sent);
            List<String> send = cost("a new producer, 20 in each request", before, now, SEND, sent, "1.1");

            // A smaller budget moves nearly all entries to disk, so that the retries come from
            // there.
            setBudget(guarded, SMALL_BUDGET_MB);
            setBudget(baseline, SMALL_BUDGET_MB);
            Eventually.assertAbove(0.9 * now.flood.sent(), () -> Guarded.total(now.broker(), "StoredEntries"));
            inTurns(before, now, RETRY, retries);
            List<String> retry = cost("a retry, inside the broker", before, now, RETRY, retries, "1.5");
            for (Side side : List.of(before, now)) {
                assertEquals(side.flood.sent(), side.broker().producerIdCount());
                Probed.assertNothingLost(side.broker());
            }
            report(List.of(append, send, retry));
        }
    }

    private static List<String> cost(String what, Side before, Side now, Work work, int times, String aim)
            throws Exception {
        awaitIdle(before, now);
        CpuTime ofBefore = new CpuTime(before.broker());
        CpuTime ofNow = new CpuTime(now.broker());
        inTurns(before, now, work, times);
        awaitIdle(before, now);
        return compare(what + ": CPU time, µs", ofBefore.nanos() / 1e3 / times, ofNow.nanos() / 1e3 / times, aim);
    }

    private static void awaitIdle(Side before, Side now) throws Exception {
        CpuTime.awaitIdle(before.broker());
        CpuTime.awaitIdle(now.broker());
    }

    /** Short turns let a busy machine slow both brokers alike. */
    private static void inTurns(Side before, Side now, Work work, int times) throws Exception {
        for (int turn = 0; turn < TURNS; turn++) {
            work.run(turn % 2 == 0 ? before : now, times / TURNS);
            work.run(turn % 2 == 0 ? now : before, times / TURNS);
        }
    }

    @Test
    void ten_times_the_entries() throws Exception {
        List<List<String>> rows = new ArrayList<>();
        List<Double> bytesRatios = new ArrayList<>();
        try (Probed baseline = baseline(SMALL_BUDGET_MB);
                Probed guarded = guarded(SMALL_BUDGET_MB)) {
            for (Probed side : List.of(baseline, guarded)) {
                grow(side, "stays", Ids.ASCENDING, BEYOND_STOCK_LIMIT);
                // This flood warms the compiler up, and pushes the rest of the first one to disk.
                growAndExpire(side, "warm-up", Ids.RANDOM, 200_000);
            }
            for (Ids ids : List.of(Ids.ASCENDING, Ids.RANDOM)) {
                int entries = (ids == Ids.RANDOM ? 2 : 10) * MILLION / SIZE_DIVISOR;
                String name = ids.name().toLowerCase(Locale.ROOT);
                Growth before = growAndExpire(baseline, name, ids, entries);
                Growth now = growAndExpire(guarded, name, ids, entries);
                rows.addAll(rows(format("%,d %s IDs: ", entries, name), before, now));
                bytesRatios.add(now.bytesRatio());
            }
        }
        report(rows);
        assertTrue(bytesRatios.stream().allMatch(ratio -> ratio <= MOST_GROWTH), "bytes written: " + bytesRatios);
    }

    private static List<List<String>> rows(String flood, Growth before, Growth now) {
        String most = format("%.0f", MOST_GROWTH);
        return List.of(
                compare(flood + "CPU time of each, µs", before.micros(), now.micros(), "-"),
                row("... CPU time, in times the first tenth's", before.cpuRatio(), now.cpuRatio(), most),
                List.of("... bytes written, likewise", "-", format("%.1f", now.bytesRatio()), "-", most),
                row("... longest wait of another writer, ms", before.longestWaitMs(), now.longestWaitMs(), "50"),
                compare("... a roll, ns for each entry", before.rollNanos(), now.rollNanos(), "1"));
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
            Took roll = side.medianRoll(topic);
            Probed.assertNothingLost(broker);
            return new Growth(
                    nanos / 1e3 / entries,
                    nanos / tenthNanos,
                    bytes / tenthBytes,
                    Math.max(tenthWaitMs, waitMs),
                    roll.ms() * 1e6 / entries);
        }
    }

    /** Returns the bytes that the store has written, and 0 for the baseline. */
    private static long writtenBytes(BrokerProcess broker) throws Exception {
        try {
            return Guarded.total(broker, "StoreWrittenBytes");
        } catch (AttributeNotFoundException e) {
            return 0;
        }
    }

    @Test
    void many_partitions_with_a_small_leak_each() throws Exception {
        int partitions = 4_000 / SIZE_DIVISOR;
        Day day = Day.endingNow("wide", partitions, Ids.ASCENDING, 2 * BEYOND_STOCK_LIMIT);
        double before;
        try (Probed baseline = baseline(WIDE_BUDGET_MB);
                Side side = new Side(baseline, day)) {
            int withoutLeak = Proc.openFiles(side.broker());
            before = (double) (mostOpenFiles(side, BEYOND_STOCK_LIMIT) - withoutLeak) / partitions;
        }
        double now;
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
            now = (double) (most - withoutLeak) / partitions;
        }
        String what = format("%,d partitions: further open files for each", partitions);
        report(List.of(row(what, before, now, Integer.toString(MOST_FILES_FOR_PARTITION))));
        assertTrue(now <= MOST_FILES_FOR_PARTITION, "further open files for each partition: " + now);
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

    private Probed baseline(int budgetMb) throws Exception {
        return start(Probed.baseline("heap-store").property(Guarded.MODE, "pack"), budgetMb);
    }

    private Probed guarded(int budgetMb) throws Exception {
        return start(Guarded.broker("heap-store"), budgetMb);
    }

    /** A fixed young generation gives each broker a collection for the same amount of garbage. */
    private Probed start(BrokerBuilder builder, int budgetMb) throws Exception {
        builder.heapMb(HEAP_MB)
                .jvmArgument("-Xms" + HEAP_MB + "m")
                .jvmArgument("-Xmn128m")
                .jvmArgument("-XX:+AlwaysPreTouch")
                .property("producer.id.quota.heap.share", Double.toString((double) budgetMb / HEAP_MB));
        return new Probed(builder, directory);
    }

    private static void setBudget(Probed side, int budgetMb) throws Exception {
        Probed.setShare(side.broker(), (double) budgetMb / HEAP_MB, HEAP_MB);
    }

    /** Returns a row whose aim is a limit on the ratio. */
    private static List<String> compare(String what, double before, double now, String aim) {
        return List.of(what, format("%.2f", before), format("%.2f", now), format("%.2f", now / before), aim);
    }

    /** Returns a row whose aim is a limit on the figure with the store. */
    private static List<String> row(String what, double before, double now, String aim) {
        return List.of(what, format("%.1f", before), format("%.1f", now), "-", aim);
    }

    private static void report(List<List<String>> rows) {
        List<List<String>> table = new ArrayList<>(List.of(HEAD));
        table.addAll(rows);
        DocsPart.show(table);
    }
}
