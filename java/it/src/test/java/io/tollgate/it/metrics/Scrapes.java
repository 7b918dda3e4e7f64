package io.tollgate.it.metrics;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The input series of a rule test, built from what each target shows in which scrapes. */
final class Scrapes {
    private final Map<String, String[]> samples = new TreeMap<>();
    private final int last;

    /** @param last the number of the last scrape. The first is 0 */
    Scrapes(int last) {
        this.last = last;
    }

    /**
     * Adds the scrapes from {@code from} to {@code to}. After them, the series go stale.
     *
     * @param labels the target's labels, such as {@code job="shop", instance="a"}
     * @param page a line for each series: its name, its first value, and optionally what each
     *     further scrape adds
     */
    void add(String labels, String page, int from, int to) {
        for (String line : page.lines().toList()) {
            String[] words = line.split(" ");
            String series =
                    words[0].contains("{") ? words[0].replace("{", "{" + labels + ", ") : words[0] + "{" + labels + "}";
            long first = Long.parseLong(words[1]);
            long growth = words.length > 2 ? Long.parseLong(words[2]) : 0;
            String[] values = samples.computeIfAbsent(series, unused -> noSamples());
            for (int scrape = from; scrape <= to; scrape++) {
                values[scrape] = Long.toString(first + growth * (scrape - from));
            }
            if (to < last) {
                values[to + 1] = "stale";
            }
        }
    }

    /** Adds the scrapes from {@code from} to the last. */
    void add(String labels, String page, int from) {
        add(labels, page, from, last);
    }

    private String[] noSamples() {
        String[] values = new String[last + 1];
        Arrays.fill(values, "_");
        return values;
    }

    /** @return the items of promtool's {@code input_series} */
    List<Map<String, String>> inputSeries() {
        List<Map<String, String>> items = new ArrayList<>();
        samples.forEach((series, values) -> items.add(Map.of("series", series, "values", String.join(" ", values))));
        return items;
    }
}
