package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The maximum of producer state, in budgets. It comes from the manual, so no test allows more. */
public final class Bound {
    private static final double PERCENT_OF_BUDGET = 25;

    public static final double BUDGETS = percentInManual() / PERCENT_OF_BUDGET;

    private Bound() {}

    private static double percentInManual() {
        String page = assertDoesNotThrow(() -> Files.readString(Path.of("../../docs/heap.md")));
        Matcher bound = Pattern.compile("Producer state takes at most ([\\d.]+) % of the heap")
                .matcher(page);
        assertTrue(bound.find(), "docs/heap.md names no bound");
        return Double.parseDouble(bound.group(1));
    }
}
