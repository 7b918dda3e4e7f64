package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.measure.LogProbeMBean.Neighbour;
import io.tollgate.measure.LogProbeMBean.Waits;
import java.nio.file.Path;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Floods one log, so that it has to pack, while a log with a million entries is busy or stuck. */
class HeapNeighbour {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-cost TEST=HeapNeighbour");
    /** Two budgets of unpacked entries. */
    private static final int PRODUCERS = 300_000;
    /** A log may wait for the thread that packs its own entries, and that may lack a processor. */
    private static final long MOST_WAIT_MS = 100;

    private static final Map<Neighbour, String> WORDS = Map.of(
            Neighbour.IDLE, "is idle",
            Neighbour.ROLLS_AND_EXPIRES, "rolls and checks for expiry without a pause",
            Neighbour.IS_LOCKED, "holds its lock all the time");

    @Test
    void no_log_waits_for_another(@TempDir Path directory) throws Exception {
        Map<Neighbour, Waits> ofStock;
        try (Probed stock = Probed.stock(directory)) {
            ofStock = measure(stock);
        }
        Map<Neighbour, Waits> ofGuarded;
        try (Probed guarded = Probed.guarded(directory)) {
            ofGuarded = measure(guarded);
            assertTrue(Guarded.total(guarded.broker(), "PackedEntries") > MILLION);
            Probed.assertNothingLost(guarded.broker());
        }
        PART.writeParagraph(text(ofStock, ofGuarded));
        ofGuarded.forEach((other, waits) -> assertTrue(waits.longestWaitMs() <= MOST_WAIT_MS, other + ": " + waits));
    }

    private static Map<Neighbour, Waits> measure(Probed side) throws Exception {
        side.broker().createTopic("large", 1);
        side.broker().createTopic("flooded", 1);
        side.probe().fill("large", OneShots.Shape.BUSY, MILLION);
        // For the compiler.
        side.probe().floodBeside("flooded", PRODUCERS, "large", Neighbour.IDLE);
        Map<Neighbour, Waits> waits = new EnumMap<>(Neighbour.class);
        for (Neighbour other : Neighbour.values()) {
            waits.put(other, side.probe().floodBeside("flooded", PRODUCERS, "large", other));
        }
        return waits;
    }

    private static String text(Map<Neighbour, Waits> stock, Map<Neighbour, Waits> guarded) {
        List<String> waits = Stream.of(Neighbour.values())
                .map(other -> format(
                        "It is %2$,d ms if that log %1$s.",
                        WORDS.get(other), guarded.get(other).longestWaitMs()))
                .toList();
        long ofStock =
                stock.values().stream().mapToLong(Waits::longestWaitMs).max().orElseThrow();
        return format(
                "The longest wait depends on the large log. %s On a stock broker, it is %,d ms. An append takes %s µs"
                        + " (stock: %s).",
                String.join(" ", waits), ofStock, micros(guarded), micros(stock));
    }

    private static String micros(Map<Neighbour, Waits> side) {
        DoubleSummaryStatistics micros = side.values().stream()
                .mapToDouble(waits -> waits.took().cpuMs() * 1_000 / PRODUCERS)
                .summaryStatistics();
        return format("%.1f to %.1f", micros.getMin(), micros.getMax());
    }
}
