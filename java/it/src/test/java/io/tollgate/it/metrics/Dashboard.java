package io.tollgate.it.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.Set;

/** The Grafana dashboard of examples/prometheus. */
final class Dashboard {
    /** Its panel is empty until the agent forgets an entry. */
    static final String IDLE_TIME = "tollgate_forgotten_idle_seconds";

    private Dashboard() {}

    /** @return its queries, with values in place of Grafana's variables */
    static Set<String> queries() throws IOException {
        JsonNode dashboard = new ObjectMapper()
                .readTree(Exporter.EXAMPLES.resolve("grafana-dashboard.json").toFile());
        Set<String> queries = new LinkedHashSet<>();
        for (JsonNode expression : dashboard.findValues("expr")) {
            queries.add(expression
                    .asText()
                    .replace("$job", "kafka")
                    .replaceAll("\\$(instance|user)", ".*")
                    .replace("$__rate_interval", "10s")
                    .replace("$__range", "1h"));
        }
        return queries;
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
