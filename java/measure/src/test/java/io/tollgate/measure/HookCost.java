package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the processor time of the hook for a known producer's request, and writes it into
 * docs/measurements.md. It uses a real broker, because a loop around the hook alone would find all
 * its data in the processor's cache.
 */
class HookCost {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-cost TEST=HookCost");
    private static final Duration WARM_UP = Duration.ofSeconds(20);
    private static final Duration MEASURED = Duration.ofSeconds(10);
    /** README's claim. Runs on one machine give up to 2 %, so this leaves a margin for noise. */
    private static final double LARGEST_SHARE = 0.03;

    private record Row(CostShape shape, long requests, long meanNanos, long p99Nanos, long kafkaNanos) {
        double share() {
            return (double) meanNanos / kafkaNanos;
        }
    }

    @Test
    void the_hook_takes_a_small_share_of_a_known_producers_request(@TempDir Path directory) throws Exception {
        BrokerBuilder broker = Guarded.broker("hook-cost")
                .property(Guarded.RATE, "1000")
                .jvmArgument(SecondAgent.option(HookTimer.class, directory));
        List<Row> rows = new ArrayList<>();
        try (CostSide side = CostSide.start(broker)) {
            for (CostShape shape : CostShape.ALL) {
                side.run(shape, WARM_UP);
            }
            for (CostShape shape : CostShape.ALL) {
                rows.add(measure(side, shape));
            }
            assertEquals(0, Guarded.total(side.broker(), "Faults"));
        }
        PART.write(table(rows));
        for (Row row : rows) {
            assertTrue(row.share() < LARGEST_SHARE, row.toString());
        }
    }

    private static Row measure(CostSide side, CostShape shape) throws Exception {
        long knownBefore = Guarded.total(side.broker(), "Known");
        interval(side);
        side.run(shape, MEASURED);
        Map<?, ?> read = interval(side);
        Row row = new Row(shape, (Long) read.get("requests"), (Long) read.get("mean"), (Long) read.get("p99"), (Long)
                read.get("kafka"));
        assertTrue(row.requests() > 1_000, row.toString());
        assertEquals(row.requests(), Guarded.total(side.broker(), "Known") - knownBefore, "timed and known requests");
        return row;
    }

    private static Map<?, ?> interval(CostSide side) throws Exception {
        return (Map<?, ?>) side.jmx().attribute(HookTimer.BEAN, "Interval");
    }

    private static String table(List<Row> rows) {
        List<List<String>> cells = new ArrayList<>();
        cells.add(List.of("CPU time of a request, ns", "hook, mean", "hook, p99", "Kafka, mean", "share"));
        for (Row row : rows) {
            cells.add(List.of(
                    row.shape().description(),
                    count(row.meanNanos()),
                    count(row.p99Nanos()),
                    count(row.kafkaNanos()),
                    String.format(Locale.ROOT, "%.1f %%", 100 * row.share())));
        }
        StringBuilder text = new StringBuilder();
        DocsPart.table(text, cells, 1);
        return text.toString();
    }

    private static String count(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }
}
