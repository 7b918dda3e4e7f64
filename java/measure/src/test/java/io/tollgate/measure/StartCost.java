package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import javax.management.openmbean.CompositeData;
import org.junit.jupiter.api.Test;

/**
 * Measures what the agent adds to a broker's start and to its memory, and writes that into
 * docs/measurements.md. Stock and guarded brokers start in turn, one at a time.
 */
class StartCost {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-start-cost");
    private static final int ROUNDS = Integer.getInteger("tollgate.cost.rounds", 5);
    private static final double MIB = 1 << 20;
    private static final String HEAP = "live heap without byte arrays, MiB";
    private static final String START = "start, s";
    private static final String RESIDENT = "resident, MiB";

    @Test
    void the_agent_keeps_little_on_the_heap() throws Exception {
        Map<String, List<Double>> stock = new LinkedHashMap<>();
        Map<String, List<Double>> guarded = new LinkedHashMap<>();
        // The first broker also formats the storage, and fills the file cache.
        measure(BrokerProcess.builder("start-first"), new HashMap<>());
        for (int round = 0; round < ROUNDS; round++) {
            measure(BrokerProcess.builder("start-stock"), stock);
            measure(Guarded.broker("start-guarded").property(Guarded.RATE, "1000"), guarded);
        }
        DocsPart.show(table(stock, guarded));
        PART.writeParagraph(DocsPart.format(
                "A stock broker starts in %.1f s, and has %.1f MiB of resident memory."
                        + " A guarded one takes %.1f s and %.1f MiB.",
                median(stock.get(START)),
                median(stock.get(RESIDENT)),
                median(guarded.get(START)),
                median(guarded.get(RESIDENT))));
        assertTrue(Collections.min(guarded.get(HEAP)) - Collections.min(stock.get(HEAP)) < 5);
    }

    private static List<List<String>> table(Map<String, List<Double>> stock, Map<String, List<Double>> guarded) {
        List<String> head = new ArrayList<>(List.of("median of " + ROUNDS + " (range)"));
        head.addAll(stock.keySet());
        return List.of(head, row("stock", stock), row("guarded", guarded));
    }

    private static List<String> row(String side, Map<String, List<Double>> results) {
        List<String> row = new ArrayList<>(List.of(side));
        results.values().forEach(values -> row.add(cell(values)));
        return row;
    }

    private static void measure(BrokerBuilder builder, Map<String, List<Double>> results) throws Exception {
        BiConsumer<String, Double> add = (what, value) ->
                results.computeIfAbsent(what, first -> new ArrayList<>()).add(value);
        long start = System.nanoTime();
        try (BrokerProcess broker = builder.asInProduction().start()) {
            add.accept(START, (System.nanoTime() - start) / 1e9);
            try (Jmx jmx = broker.openJmx()) {
                add.accept(
                        "its CPU time, s",
                        (Long) jmx.attribute("java.lang:type=OperatingSystem", "ProcessCpuTime") / 1e9);
                add.accept(HEAP, jmx.live().withoutBytesMb());
                CompositeData code = (CompositeData) jmx.attribute("java.lang:type=Memory", "NonHeapMemoryUsage");
                add.accept("classes and code, MiB", (Long) code.get("used") / MIB);
                Path status = Path.of("/proc/" + jmx.attribute("java.lang:type=Runtime", "Pid") + "/status");
                String residentKib = Files.readString(status).replaceFirst("(?s).*VmRSS:\\s*(\\d+).*", "$1");
                add.accept(RESIDENT, Long.parseLong(residentKib) / 1024.0);
            }
        }
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(ROUNDS / 2);
    }

    /** The median, the lowest and the highest. */
    private static String cell(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return String.format(
                Locale.ROOT, "%.1f (%.1f to %.1f)", sorted.get(ROUNDS / 2), sorted.get(0), sorted.get(ROUNDS - 1));
    }
}
