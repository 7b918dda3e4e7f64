package io.tollgate.it.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prometheus's tool for checks and rule tests. */
final class Promtool {
    private Promtool() {}

    /**
     * Runs the tool, and fails with its output unless it succeeds.
     *
     * @param input the file for its standard input, or null
     */
    static void run(Path temp, Path input, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        Path output = temp.resolve("promtool.txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        // With Go's defaults, a third of a rule test's CPU time goes into garbage collection.
        builder.environment().put("GOGC", "800");
        builder.environment().put("GOMAXPROCS", "1");
        if (input != null) {
            builder.redirectInput(input.toFile());
        }
        assertEquals(0, builder.start().waitFor(), command + ": " + Files.readString(output));
    }
}
