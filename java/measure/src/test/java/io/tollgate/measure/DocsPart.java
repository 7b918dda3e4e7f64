package io.tollgate.measure;

import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.client.ClientRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/**
 * A part of a page under docs/ that a measurement writes. It is between two markers with the name
 * of the make target.
 *
 * @param page path from the top of the repository
 * @param target the make target
 */
record DocsPart(String page, String target) {
    private static final int COLUMNS = 125;

    void write(String text) throws IOException, InterruptedException {
        Process process = new ProcessBuilder("target/release/tollgate-reports", "part", page, "make " + target)
                .directory(BuildTree.repository().toFile())
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        process.outputWriter(StandardCharsets.UTF_8).append(text).close();
        if (process.waitFor() != 0) {
            throw new IOException("could not update " + page);
        }
        ClientRun.tell("  updated %s", page);
    }

    /** Shows and writes a table whose first column holds words. */
    void writeTable(List<List<String>> rows) throws IOException, InterruptedException {
        write(show(rows));
    }

    /** Shows and writes a paragraph. */
    void writeParagraph(String text) throws IOException, InterruptedException {
        ClientRun.tell("%s", wrap(text));
        write(wrap(text));
    }

    /** Breaks a paragraph into lines. */
    static String wrap(String text) {
        return text.replaceAll("(.{1," + COLUMNS + "})( |$)", "$1\n");
    }

    /** Shows a table whose first column holds words, and returns its text. */
    static String show(List<List<String>> rows) {
        StringBuilder text = new StringBuilder();
        table(text, rows, 1);
        ClientRun.tell("%s", text);
        return text.toString();
    }

    /** Such as "a, b and c". */
    static String list(List<String> items) {
        int last = items.size() - 1;
        return last == 0 ? items.get(0) : String.join(", ", items.subList(0, last)) + " and " + items.get(last);
    }

    static String format(String cell, Object... values) {
        return String.format(Locale.ROOT, cell, values);
    }

    /** @param words how many columns from the left hold words; the others hold numbers */
    static void table(StringBuilder text, List<List<String>> rows, int words) {
        for (List<String> row : rows) {
            text.append("| ").append(String.join(" | ", row)).append(" |\n");
            if (row == rows.get(0)) {
                text.append("|---".repeat(words))
                        .append("|--:".repeat(row.size() - words))
                        .append("|\n");
            }
        }
    }
}
