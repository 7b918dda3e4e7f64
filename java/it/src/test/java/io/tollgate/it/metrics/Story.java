package io.tollgate.it.metrics;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A rule test for promtool, with a scrape and an evaluation in each minute. */
final class Story {
    private final List<Map<String, Object>> checks = new ArrayList<>();
    private final Scrapes scrapes;

    Story(Scrapes scrapes) {
        this.scrapes = scrapes;
    }

    /** Expects exactly the series with these labels, which stand without braces. */
    void expectSeries(int minute, String query, List<String> labels) {
        List<Map<String, Object>> samples =
                labels.stream().map(it -> sample("{" + it + "}", 1)).toList();
        expect(minute, "group without () (" + query + ")", samples);
    }

    /**
     * Expects that the query's series add up to this value, to three decimals. NaN stands for no
     * series.
     */
    void expectValue(int minute, String query, double value) {
        List<Map<String, Object>> samples =
                Double.isNaN(value) ? List.of() : List.of(sample("{}", Math.round(1000 * value)));
        expect(minute, "round(1000 * sum(" + query + "))", samples);
    }

    void expectNoError(int minute, String query) {
        expect(minute, "count(" + query + ") < 0", List.of());
    }

    private static Map<String, Object> sample(String labels, long value) {
        return Map.of("labels", labels, "value", value);
    }

    private void expect(int minute, String query, List<Map<String, Object>> samples) {
        checks.add(Map.of("expr", query, "eval_time", minute + "m", "exp_samples", samples));
    }

    /** Fails if an expectation does not hold, or if a rule has an error in any minute. */
    void run(Path temp, List<String> ruleFiles) throws IOException, InterruptedException {
        Map<String, Object> test =
                Map.of("interval", "1m", "input_series", scrapes.inputSeries(), "promql_expr_test", checks);
        Path file = temp.resolve("story.yml");
        new ObjectMapper().writeValue(file.toFile(), Map.of("rule_files", ruleFiles, "tests", List.of(test)));
        Promtool.run(temp, null, "test", "rules", file.toString());
    }
}
