package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the collector's pauses under a flood. Two brokers with the same heap take it in turns.
 */
class HeapCollector {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-cost TEST=HeapCollector");
    /** So large that the stock broker's collector need not mark its heap all the time. */
    private static final int HEAP_MB = 2_048;
    /** Room for 240,000 unpacked entries. */
    private static final String SHARE = "0.05";
    /** Packing begins within these, so the compiler has seen all code afterwards. */
    private static final int WARM_UP = 1_000_000;

    private static final int PRODUCERS = 600_000;
    private static final int IN_TURN = 100_000;

    private record Side(GcLog.Pauses pauses, double liveMb) {}

    @Test
    void a_flood_needs_no_full_collection(@TempDir Path directory) throws Exception {
        GcLog stockLog = new GcLog(directory.resolve("stock.log"));
        GcLog guardedLog = new GcLog(directory.resolve("guarded.log"));
        List<Side> sides = new ArrayList<>();
        try (BrokerProcess stock = start(BrokerProcess.builder("collector-stock"), stockLog);
                BrokerProcess guarded = start(
                        Guarded.broker("collector-guarded").property("producer.id.quota.heap.share", SHARE),
                        guardedLog);
                DayFlood stockFlood = new DayFlood(stock, WARM_UP + PRODUCERS);
                DayFlood guardedFlood = new DayFlood(guarded, WARM_UP + PRODUCERS)) {
            sendInTurns(stockFlood, guardedFlood, WARM_UP);
            stockLog.skipToNow();
            guardedLog.skipToNow();
            sendInTurns(stockFlood, guardedFlood, PRODUCERS);
            sides.add(read(stock, stockLog));
            sides.add(read(guarded, guardedLog));
            assertTrue(Guarded.total(guarded, "PackedEntries") > 0);
            Probed.assertNothingLost(guarded);
        }
        PART.writeTable(table(sides.get(0), sides.get(1)));
        assertEquals(0, sides.get(1).pauses().full(), "full collections of the guarded broker");
    }

    private static void sendInTurns(DayFlood one, DayFlood other, int producers) throws IOException {
        for (int sent = 0; sent < producers; sent += IN_TURN) {
            one.send(IN_TURN);
            other.send(IN_TURN);
        }
    }

    private static BrokerProcess start(BrokerBuilder builder, GcLog log) throws Exception {
        // Kafka's start script, too, gives the JVM its whole heap at once.
        return builder.asInProduction()
                .heapMb(HEAP_MB)
                .jvmArgument("-Xms" + HEAP_MB + "m")
                .jvmArgument(log.option())
                .start();
    }

    private static Side read(BrokerProcess broker, GcLog log) throws Exception {
        assertEquals(WARM_UP + PRODUCERS, broker.producerIdCount());
        // Before the histogram, which is a full collection.
        GcLog.Pauses pauses = log.read();
        try (Jmx jmx = broker.openJmx()) {
            return new Side(pauses, jmx.live().mb());
        }
    }

    private static List<List<String>> table(Side stock, Side guarded) {
        List<String> head = List.of(
                format("%,d producers, %d MiB", PRODUCERS, HEAP_MB),
                "pauses (full)",
                "median, ms",
                "longest, ms",
                "all, s",
                "live heap, MiB");
        return List.of(head, row("stock", stock), row("guarded", guarded));
    }

    private static List<String> row(String name, Side side) {
        GcLog.Pauses pauses = side.pauses();
        return List.of(
                name,
                format("%,d (%d)", pauses.ms().length, pauses.full()),
                format("%,.0f", pauses.quantile(0.5)),
                format("%,.0f", pauses.quantile(1)),
                format("%.1f", Arrays.stream(pauses.ms()).sum() / 1_000),
                format("%,.0f", side.liveMb()));
    }
}
