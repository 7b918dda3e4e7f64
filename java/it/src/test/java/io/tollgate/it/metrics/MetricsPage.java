package io.tollgate.it.metrics;

import io.tollgate.it.broker.BuildTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The tables of attributes in docs/metrics.md. */
record MetricsPage(Map<String, Row> ofBoth, Map<String, Row> ofSums) {
    /**
     * @param metric its name in Prometheus, or null; rows of {@code ofBoth} leave out the prefix
     */
    record Row(String type, String metric, boolean usersOnly) {}

    private static final Pattern ROW =
            Pattern.compile("\\| `(\\w+)` \\| ([\\w.]+)(?:, [^|]+)? \\| (?:`(\\w+)`|none)([^|]*) \\| [^|]+ \\|");

    static MetricsPage read() throws IOException {
        String page = Files.readString(BuildTree.repository().resolve("docs/metrics.md"));
        return new MetricsPage(rows(table(page, "both")), rows(table(page, "heap") + table(page, "sums")));
    }

    private static String table(String page, String name) {
        return page.split("<!-- scripts/generate: " + name + " -->")[1].split("<!-- end -->")[0];
    }

    private static Map<String, Row> rows(String table) {
        Map<String, Row> rows = new LinkedHashMap<>();
        table.lines().filter(line -> line.startsWith("| `")).forEach(line -> {
            Matcher row = ROW.matcher(line);
            if (!row.matches() || rows.containsKey(row.group(1))) {
                throw new IllegalStateException("docs/metrics.md: malformed or duplicate row: " + line);
            }
            boolean usersOnly = row.group(4).contains("users only");
            rows.put(row.group(1), new Row(row.group(2), row.group(3), usersOnly));
        });
        return rows;
    }
}
