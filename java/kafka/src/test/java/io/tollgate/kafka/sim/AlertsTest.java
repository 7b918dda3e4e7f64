package io.tollgate.kafka.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.Tools;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@link Alerts} fires when Prometheus does with the real rules. It needs promtool, which CI has.
 */
class AlertsTest {
    private static final int BROKERS = 3;
    private static final int TICKS = 3 * Weeks.DAY + 8 * Weeks.HOUR;
    /** Both sides of each threshold. */
    private static final long[] PERCENTS = {39, 40, 69, 70};

    private static final long[] FORECASTS = {-1, -1, 3 * 86_400 - 1, 3 * 86_400};
    /** In ticks. Versions of Prometheus differ in whether a range includes its first instant. */
    private static final int TOLERANCE = 8;
    /** The two alerts, and the recording rules that they read. The others would only cost time. */
    private static final Set<String> RULES = Set.of(
            "instance:tollgate_heap_limit_percent:last",
            "instance:tollgate_heap_next_step_seconds:last",
            "instance:tollgate_heap_limit_percent:max30m",
            "instance:tollgate_heap:near_limit",
            "instance:tollgate_heap:expects_harm",
            // It never fires here, but defines an annotation that the two share.
            "TollgateStoreBlocked",
            "TollgateNearLimit",
            "TollgateExpectsHarm");

    @Test
    void the_model_fires_for_as_long_as_the_rules(@TempDir Path folder) throws Exception {
        Tools.require(
                new ProcessBuilder("sh", "-c", "command -v promtool").start().waitFor() == 0, "needs promtool");
        String rules = Files.readString(Path.of("../../examples/prometheus/tollgate.rules.yml"));
        Files.writeString(
                folder.resolve("rules.yml"),
                Stream.of(rules.split("(?=      - (alert|record): )"))
                        .filter(part -> part.startsWith("#") || RULES.contains(part.split("\\s+")[3]))
                        .collect(Collectors.joining()));
        StringBuilder series = new StringBuilder();
        StringBuilder checks = new StringBuilder();
        for (int seed = 0; seed < BROKERS; seed++) {
            int firing = draw(seed, series);
            String ticks =
                    "sum(count_over_time(count(ALERTS{instance='%d', alertstate='firing'})[4d:2m]))".formatted(seed);
            checks.append("      - { expr: \"abs((%s or vector(0)) - %d) > %d\", eval_time: %dm }\n"
                    .formatted(ticks, firing, TOLERANCE, 2 * (TICKS - 1)));
        }
        Path test = Files.writeString(
                folder.resolve("test.yml"),
                "rule_files: [rules.yml]\nevaluation_interval: 2m\ntests:\n  - interval: 2m\n    input_series:\n"
                        + series + "    promql_expr_test:\n" + checks);
        ProcessBuilder command = new ProcessBuilder("promtool", "test", "rules", test.toString());
        // With Go's default, a third of the CPU time goes into garbage collection.
        command.environment().put("GOGC", "800");
        Process promtool = command.redirectErrorStream(true).start();
        String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, promtool.waitFor(), output);
    }

    /**
     * Readings change for six hours, and then one stays, as long as the longest range of the rules.
     *
     * @return in how many ticks the model fires
     */
    private static int draw(int seed, StringBuilder series) {
        Random random = Simulation.randomOf(seed);
        Alerts alerts = new Alerts();
        StringJoiner percents = new StringJoiner(" ");
        StringJoiner seconds = new StringJoiner(" ");
        int firing = 0;
        for (int tick = 0; tick < TICKS; ) {
            boolean isLast = tick >= 6 * Weeks.HOUR;
            int length = isLast ? TICKS - tick : 1 + random.nextInt(Weeks.HOUR);
            long percent = PERCENTS[isLast ? seed % 3 : random.nextInt(PERCENTS.length)];
            long forecast = isLast ? -1 : FORECASTS[random.nextInt(FORECASTS.length)];
            percents.add(percent + "+0x" + (length - 1));
            seconds.add(forecast + "+0x" + (length - 1));
            for (int end = tick + length; tick < end; tick++) {
                alerts.evaluate(tick, percent, forecast);
                firing += alerts.fires() ? 1 : 0;
            }
        }
        assertTrue(firing > TOLERANCE && firing < TICKS - TOLERANCE, "seed " + seed + " shows nothing");
        String row = "      - { series: 'tollgate_heap_%s{job=\"kafka\", instance=\"" + seed + "\"}', values: '%s' }\n";
        series.append(row.formatted("limit_percent", percents));
        series.append(row.formatted("next_step_seconds", seconds));
        return firing;
    }
}
