package io.tollgate.kafka.fleets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.log.Lines;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * The advice on leaks keeps its promises in drawn fleets:
 *
 * <ul>
 *   <li>It names only a client that leaks, and a lasting leak within 15 minutes.
 *   <li>After its command, the leak is down to its quota, and no line offers to raise that.
 *   <li>That quota charges no application whose ID differs in more than its generated parts.
 * </ul>
 *
 * <p>The system properties fleets.seed and fleets.seeds choose other fleets, as {@code make
 * test-fleets} does.
 */
class FleetsTest {
    /** The most fleets that may need each excuse, in per cent. */
    private static final int EXCUSED_PERCENT = 5;

    private final Map<String, Integer> counts = new TreeMap<>();

    @Test
    void the_advice_names_only_the_leak_and_harms_nobody_else() {
        long first = Long.getLong("fleets.seed", 1);
        long seeds = Long.getLong("fleets.seeds", 50);
        List<String> failures = new ArrayList<>();
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                run(seed);
            } catch (AssertionError e) {
                failures.add(e.getMessage() + "\nRepeat it with make test-fleets SEED=" + seed + " SEEDS=1");
            }
        }
        System.out.printf("%5d fleets fail, of %d%n", failures.size(), seeds);
        counts.forEach((event, fleets) -> System.out.printf("%5d fleets %s%n", fleets, event));
        assertEquals(0, failures.size(), () -> failures.stream().limit(12).collect(Collectors.joining("\n\n")));
        counts.forEach((event, fleets) ->
                assertTrue(!event.startsWith("EXCUSE") || fleets <= 2 + seeds * EXCUSED_PERCENT / 100, event));
    }

    private void run(long seed) {
        // The first numbers of a Random are alike for seeds that follow each other.
        Random random = new Random(new SplittableRandom(seed).nextLong());
        List<App> fleet = App.drawFleet(random);
        try (Lines lines = new Lines();
                FleetBroker broker = new FleetBroker(seed)) {
            FleetRun run = new FleetRun(broker);
            lines.onLine(run::hear);
            try {
                run.run(Traffic.of(fleet, random));
            } catch (AssertionError e) {
                throw new AssertionError(
                        "After %d s: %s%nCommands: %s%nLeaks: %s"
                                .formatted(
                                        broker.elapsedMs / 1_000,
                                        e.getMessage(),
                                        run.commands(),
                                        fleet.stream()
                                                .filter(app -> app.leak() != null)
                                                .toList()),
                        e);
            }
            run.events.forEach(event -> counts.merge(event, 1, Integer::sum));
        }
    }
}
