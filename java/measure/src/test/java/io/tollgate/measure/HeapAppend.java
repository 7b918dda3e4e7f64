package io.tollgate.measure;

import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures what the agent's map adds to the append of a known producer's batch. Whole requests
 * differ too much between two brokers to show that, so the appends run in a loop inside them.
 */
class HeapAppend {
    private static final int PRODUCERS = 10_000;
    private static final int BATCHES_IN_TURN = 10_000;
    private static final int WARM_TURNS = 30;
    private static final int TURNS = 40;
    private static final int REQUESTS = 30_000;
    /** As in Java's producer. */
    private static final int IN_FLIGHT = 5;

    private static final double AIM_SHARE = 0.01;

    /** In nanoseconds. */
    private record Row(String what, double stock, Ratio added) {}

    @Test
    void the_map_adds_at_most_a_hundredth_to_a_request(@TempDir Path directory) throws Exception {
        List<Row> rows = new ArrayList<>();
        double requestNanos;
        try (Probed stock = Probed.stock(directory);
                Probed guarded = Probed.guarded(directory)) {
            for (Probed side : List.of(stock, guarded)) {
                side.broker().createTopic("calm", 1);
                side.broker().createTopic("flooded", 1);
            }
            rows.add(measure("below the budget", "calm", stock, guarded));
            assertEquals(0, Guarded.total(guarded.broker(), "PackedEntries"));
            for (Probed side : List.of(stock, guarded)) {
                side.probe().fill("flooded", OneShots.Shape.BUSY, MILLION);
            }
            rows.add(measure("beside a million one-shot producers", "flooded", stock, guarded));
            assertTrue(Guarded.total(guarded.broker(), "PackedEntries") > 0);
            Probed.assertNothingLost(guarded.broker());
            requestNanos = requestNanos(stock);
        }
        for (Row row : rows) {
            assertTrue(row.added().median() <= AIM_SHARE * requestNanos, row + ", a request takes " + requestNanos);
        }
    }

    private static Row measure(String what, String topic, Probed stock, Probed guarded) throws Exception {
        List<Double> ofStock = new ArrayList<>();
        List<Double> added = new ArrayList<>();
        for (int turn = -WARM_TURNS; turn < TURNS; turn++) {
            double stockNanos = appendNanos(stock, topic);
            double guardedNanos = appendNanos(guarded, topic);
            if (turn >= 0) {
                ofStock.add(stockNanos);
                added.add(guardedNanos - stockNanos);
            }
        }
        return new Row(what, Ratio.of(ofStock).median(), Ratio.of(added));
    }

    private static double appendNanos(Probed side, String topic) throws Exception {
        return side.probe().appendSteadily(topic, PRODUCERS, BATCHES_IN_TURN).cpuMs() * 1e6 / BATCHES_IN_TURN;
    }

    /** The cheapest of three rounds, because the compiler is still at work in the first. */
    private static double requestNanos(Probed stock) throws Exception {
        double least = Double.MAX_VALUE;
        try (RawProducer producer = new RawProducer(stock.broker(), "", 60_000)) {
            for (long id = PRODUCERS; id < PRODUCERS + 3; id++) {
                long before = stock.probe().requestThreadsCpuNanos();
                for (int i = 0; i < REQUESTS + IN_FLIGHT; i++) {
                    if (i >= IN_FLIGHT) {
                        assertEquals(Errors.NONE, producer.receive().error());
                    }
                    if (i < REQUESTS) {
                        producer.post("calm", 0, 1, id, (short) 0, i, (short) -1);
                    }
                }
                least = Math.min(least, (double) (stock.probe().requestThreadsCpuNanos() - before) / REQUESTS);
            }
        }
        return least;
    }
}
