package io.tollgate.it.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The Grafana dashboard of examples/prometheus. */
final class Dashboard {
    /** Its panel is empty until the agent forgets an entry. */
    static final String IDLE_TIME = "tollgate_forgotten_idle_seconds";

    /** Its panel is empty while there is no forecast. */
    static final String FORECAST = "tollgate_heap_next_step_seconds";

    private static final Path FILE = Exporter.EXAMPLES.resolve("grafana-dashboard.json");

    private Dashboard() {}

    /**
     * Returns the dashboard's file, and the released dashboards in tests/compat. Today's rules must
     * serve all of them.
     */
    static List<Path> withReleases() throws IOException {
        try (Stream<Path> releases = Files.list(BuildTree.repository().resolve("tests/compat"))) {
            Stream<Path> released =
                    releases.map(release -> release.resolve(FILE.getFileName())).filter(Files::exists);
            return Stream.concat(Stream.of(FILE), released).toList();
        }
    }

    /** @return its queries, with values in place of Grafana's variables */
    static Set<String> queries() throws IOException {
        return queries(FILE);
    }

    static Set<String> queries(Path file) throws IOException {
        return new LinkedHashSet<>(queriesIn(panels(file)));
    }

    /** @return the queries of the panel with this title */
    static List<String> queriesOf(String title) throws IOException {
        return queriesOf(FILE, title);
    }

    static List<String> queriesOf(Path file, String title) throws IOException {
        for (JsonNode panel : panels(file)) {
            if (panel.get("title").asText().equals(title)) {
                return queriesIn(panel);
            }
        }
        throw new IllegalArgumentException("no panel of " + file + " has the title " + title);
    }

    /** @return the titles of the tiles in the first row, in their order */
    static List<String> firstRow() throws IOException {
        return firstRow(FILE);
    }

    static List<String> firstRow(Path file) throws IOException {
        return StreamSupport.stream(panels(file).spliterator(), false)
                .skip(1)
                .takeWhile(panel -> !panel.get("type").asText().equals("row"))
                .map(panel -> panel.get("title").asText())
                .toList();
    }

    private static JsonNode panels(Path file) throws IOException {
        return new ObjectMapper().readTree(file.toFile()).get("panels");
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
