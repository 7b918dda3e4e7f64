package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.measure.LogProbeMBean.Neighbour;
import io.tollgate.measure.LogProbeMBean.Waits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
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
        PART.writeTable(table(ofStock, ofGuarded));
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

    private static List<List<String>> table(Map<Neighbour, Waits> stock, Map<Neighbour, Waits> guarded) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("the large partition", "longest wait (stock), ms", "CPU time of an append (stock), µs"));
        for (Neighbour other : Neighbour.values()) {
            Waits ofStock = stock.get(other);
            Waits ofGuarded = guarded.get(other);
            rows.add(List.of(
                    WORDS.get(other),
                    format("%,d (%,d)", ofGuarded.longestWaitMs(), ofStock.longestWaitMs()),
                    format("%.1f (%.1f)", appendMicros(ofGuarded), appendMicros(ofStock))));
        }
        return rows;
    }

    private static double appendMicros(Waits waits) {
        return waits.took().cpuMs() * 1_000 / PRODUCERS;
    }
}
