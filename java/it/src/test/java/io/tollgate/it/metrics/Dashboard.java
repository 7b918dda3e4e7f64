package io.tollgate.it.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.StreamSupport;

/** The Grafana dashboard of examples/prometheus. */
final class Dashboard {
    /** Its panel is empty while there is no forecast. */
    static final String FORECAST = "tollgate_heap_next_step_seconds";

    private static final Path FILE = Exporter.EXAMPLES.resolve("grafana-dashboard.json");

    private Dashboard() {}

    /** @return its queries, with values in place of Grafana's variables */
    static Set<String> queries() throws IOException {
        return new LinkedHashSet<>(queriesIn(panels()));
    }

    /** @return the queries of the panel with this title */
    static List<String> queriesOf(String title) throws IOException {
        for (JsonNode panel : panels()) {
            if (panel.get("title").asText().equals(title)) {
                return queriesIn(panel);
            }
        }
        throw new IllegalArgumentException("no panel of " + FILE + " has the title " + title);
    }

    /** @return the titles of the tiles in the first row, in their order */
    static List<String> firstRow() throws IOException {
        return StreamSupport.stream(panels().spliterator(), false)
                .skip(1)
                .takeWhile(panel -> !panel.get("type").asText().equals("row"))
                .map(panel -> panel.get("title").asText())
                .toList();
    }

    private static JsonNode panels() throws IOException {
        return new ObjectMapper().readTree(FILE.toFile()).get("panels");
    }

    private static List<String> queriesIn(JsonNode part) {
        return part.findValuesAsText("expr").stream()
                .map(query -> query.replaceAll("\\$(job|instance|user)", ".*")
                        .replace("$__rate_interval", "10s")
                        .replace("$__range", "1h"))
                .toList();
    }

    /** @return the one query that begins with this metric */
    static String query(String metric) throws IOException {
        return queries().stream()
                .filter(query -> query.startsWith(metric))
                .reduce((first, second) -> {
                    throw new IllegalStateException("two queries read " + metric);
                })
                .orElseThrow();
    }
}
