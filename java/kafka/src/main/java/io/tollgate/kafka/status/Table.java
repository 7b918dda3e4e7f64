package io.tollgate.kafka.status;

import java.util.Comparator;
import java.util.List;

/**
 * The rows for a terminal. Long texts stand indented below their row. The first line is the
 * verdict, because monitors show only that.
 */
final class Table {
    private static final List<String> HEAD =
            List.of("BROKER", "HEALTH", "VERSION", "MODE", "LIMIT", "OFF", "NODE", "NOW");
    /** A longer text could push the other rows off the screen. */
    private static final int MOST_CHARACTERS = 500;

    private Table() {}

    static String of(List<Row> rows) {
        int[] widths = HEAD.stream().mapToInt(String::length).toArray();
        for (Row row : rows) {
            List<String> cells = cells(row);
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], cells.get(i).length());
            }
        }
        StringBuilder table = new StringBuilder(verdict(rows) + line(HEAD, widths));
        for (Row row : rows) {
            table.append(line(cells(row), widths));
            table.append(detail("error:", row.error()));
            table.append(detail("topic:", topic(row.reading())));
            table.append(detail("client:", row.reading().text("HeapTopClient")));
            table.append(detail("next:", row.next() == null ? "Nothing to do." : row.next()));
            table.append(stop(row.reading()));
            table.append(detail("remove:", removal(row)));
        }
        return table.toString();
    }

    /** Returns null if the broker has no state that belongs to topics. */
    private static String topic(Reading reading) {
        String topic = reading.text("HeapTopTopic");
        String kind = reading.text("HeapTopKind");
        boolean isInTopics = "entries".equals(kind) || "open transactions".equals(kind);
        return topic == null && isInTopics ? "none stands out: the " + kind + " are spread over several topics" : topic;
    }

    /** The advice says whom the command hits, so neither is cut. The command has its own line. */
    private static String stop(Reading reading) {
        if (reading.stopAdvice() == null) {
            return "";
        }
        String command =
                reading.stopCommand() == null ? "" : " ".repeat(10) + Ascii.escape(reading.stopCommand()) + "\n";
        return String.format("  %-7s %s\n", "stop:", safe(reading.stopAdvice())) + command;
    }

    /** Returns whether the agent can be removed, and whom that would cost, or null if unknown. */
    private static String removal(Row row) {
        Reading reading = row.reading();
        Long seconds = reading.removalIdleSeconds();
        // A broker that is starting has not loaded all producers yet.
        if (seconds == null || row.node().kind() == Node.Kind.STARTING) {
            return null;
        }
        String answer = reading.removalAnswer() == null ? "" : reading.removalAnswer() + " ";
        // After a no, the good news would read like a yes.
        boolean isMisleading = seconds < 0 && Boolean.FALSE.equals(reading.canRemove());
        return (isMisleading ? answer : answer + forgotten(seconds)).strip();
    }

    private static String forgotten(long idleSeconds) {
        if (idleSeconds < 0) {
            return "A restart without the agent would forget no producer.";
        }
        String idle = idleSeconds < 60
                ? "that the broker has not yet seen idle for a minute"
                : "that have been idle for at least " + Diagnosis.time(idleSeconds);
        return "A restart without the agent would forget producers " + idle + " (docs/install.md).";
    }

    private static List<String> cells(Row row) {
        Reading reading = row.reading();
        return List.of(
                cell(row.broker()),
                row.health().toString(),
                cell(reading.text("Version")),
                cell(reading.text("Mode")),
                reading.limitPercent() == null ? "-" : reading.limitPercent() + " %",
                cell(reading.text("PartsOffNames")),
                row.node().id() == null ? "-" : row.node().id().toString(),
                cell(row.now()));
    }

    private static String verdict(List<Row> rows) {
        Row worst = rows.stream()
                .max(Comparator.comparing(Row::health)
                        .thenComparing(row -> row.reading().limitPercent(), Comparator.nullsFirst(Long::compare)))
                .orElseThrow();
        Long percent = worst.reading().limitPercent();
        List<String> partsOff = worst.reading().partsOff();
        long ok = rows.stream().filter(row -> row.health() == Health.OK).count();
        String text = worst.broker()
                + (worst.node().id() == null ? "" : " (node " + worst.node().id() + ")")
                + ": " + worst.now()
                + (worst.error() == null ? "" : ": " + worst.error())
                + (percent == null ? "" : "; at " + percent + " % of its limit" + place(worst.reading()))
                + (partsOff == null || partsOff.isEmpty() ? "" : "; off: " + String.join(",", partsOff))
                + (rows.size() == 1 ? "" : ". Nodes that are ok: " + ok + " of " + rows.size());
        return verdict(worst.health(), text);
    }

    private static String place(Reading reading) {
        String limitOf = reading.limitOf();
        if (limitOf == null) {
            return "";
        }
        return limitOf.equals("disk") ? " on disk" : " in the heap";
    }

    /** Nagios takes what follows a bar for performance data. */
    static String verdict(Health health, String text) {
        return health.name() + ": " + cell(text).replace('|', '/') + "\n";
    }

    private static String line(List<String> cells, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < widths.length; i++) {
            line.append(String.format("%-" + widths[i] + "s  ", cells.get(i)));
        }
        return line.toString().stripTrailing() + "\n";
    }

    private static String detail(String label, String text) {
        return text == null ? "" : String.format("  %-7s %s\n", label, cell(text));
    }

    private static String cell(String text) {
        if (text == null) {
            return "-";
        }
        String safe = safe(text);
        return safe.length() > MOST_CHARACTERS ? safe.substring(0, MOST_CHARACTERS) + "..." : safe;
    }

    /** With a run of spaces, a text that wraps could look like a row of its own. */
    private static String safe(String text) {
        return Ascii.escape(text).replaceAll(" +", " ");
    }
}
