package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;

import io.tollgate.it.client.ClientRun;
import io.tollgate.measure.Day.Ids;
import io.tollgate.measure.WalkBroker.Place;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Times each {@link Walk} on several brokers, and keeps the medians for a table. A time includes the
 * sweeps and merges that the walk leaves to the store.
 */
final class WalkTimes {
    private static final int WARM_UPS = 3;
    private static final int TIMED = 5;

    /** One broker's part of a round. The rounds count from 0. */
    interface Step {
        void run(WalkBroker broker, int round) throws Exception;
    }

    private record Cell(Walk walk, Ids ids, Place place) {}

    private final Map<Cell, Double> medianMs = new HashMap<>();

    /** Runs {@code prepare} and then times {@code timed}, on each broker in turn. */
    void measure(Walk walk, Ids ids, List<WalkBroker> brokers, Step prepare, Step timed) throws Exception {
        double[][] ms = new double[brokers.size()][WARM_UPS + TIMED];
        for (int round = 0; round < WARM_UPS + TIMED; round++) {
            for (int i = 0; i < brokers.size(); i++) {
                WalkBroker broker = brokers.get(i);
                prepare.run(broker, round);
                double tidyMs = broker.probed().probe().tidyCpuMs();
                CpuTime time = new CpuTime(broker.process(), walk.threads);
                timed.run(broker, round);
                CpuTime.awaitIdle(broker.process());
                ms[i][round] = time.nanos() / 1e6 + broker.probed().probe().tidyCpuMs() - tidyMs;
            }
        }
        for (int i = 0; i < brokers.size(); i++) {
            double[] sorted = Arrays.stream(ms[i]).skip(WARM_UPS).sorted().toArray();
            Place place = brokers.get(i).place();
            medianMs.put(new Cell(walk, ids, place), sorted[TIMED / 2]);
            ClientRun.tell("  %s, %s, %s: %.1f to %.1f ms", walk, ids, place, sorted[0], sorted[TIMED - 1]);
        }
    }

    List<List<String>> table() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("walk", "stock, ms", "in the heap", "on disk"));
        for (Walk walk : Walk.values()) {
            for (Ids ids : Ids.values()) {
                Double stockMs = medianMs.get(new Cell(walk, ids, Place.STOCK));
                if (stockMs != null) {
                    rows.add(List.of(
                            walk.description + ", " + ids.name().toLowerCase(Locale.ROOT) + " IDs",
                            format("%,.0f", stockMs),
                            ratio(new Cell(walk, ids, Place.HEAP), stockMs),
                            ratio(new Cell(walk, ids, Place.DISK), stockMs)));
                }
            }
        }
        return rows;
    }

    private String ratio(Cell cell, double stockMs) {
        return medianMs.containsKey(cell) ? format("%.2f", medianMs.get(cell) / stockMs) : "-";
    }
}
