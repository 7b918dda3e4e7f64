package io.tollgate.kafka.status;

import java.util.List;
import java.util.stream.Collectors;

/** The rows for a program. docs/status.md lists the fields, and each is always there. */
final class Json {
    private Json() {}

    static String of(List<Row> rows) {
        String brokers = rows.stream().map(Json::broker).collect(Collectors.joining(",\n"));
        return "{" + field("health", Health.worstOf(rows)) + ", \"brokers\": [\n" + brokers + "\n]}\n";
    }

    private static String broker(Row row) {
        Reading reading = row.reading();
        List<String> fields = List.of(
                field("broker", row.broker()),
                field("node_id", row.node().id()),
                field("health", row.health()),
                field("version", reading.text("Version")),
                field("commit", reading.text("Commit")),
                field("mode", reading.text("Mode")),
                field("limit_percent", reading.limitPercent()),
                field("limit_of", reading.limitOf()),
                field("step", reading.number("HeapStep")),
                field("next_step_seconds", reading.number("HeapNextStepSeconds")),
                field("can_remove", reading.canRemove()),
                field("remove", reading.removalAnswer()),
                field("removal_idle_seconds", reading.removalIdleSeconds()),
                field("parts_off", reading.partsOff()),
                field("top_kind", reading.text("HeapTopKind")),
                field("top_topic", reading.text("HeapTopTopic")),
                field("top_client", reading.text("HeapTopClient")),
                field("now", row.now()),
                field("next", row.next()),
                field("stop", reading.stopAdvice()),
                field("stop_command", reading.stopCommand()),
                field("error", row.error()));
        return "  {" + String.join(", ", fields) + "}";
    }

    private static String field(String name, Object value) {
        return value(name) + ": " + value(value);
    }

    private static String value(Object value) {
        if (value == null || value instanceof Long || value instanceof Boolean) {
            return String.valueOf(value);
        }
        if (value instanceof List<?> list) {
            return list.stream().map(Json::value).collect(Collectors.joining(", ", "[", "]"));
        }
        return '"' + Ascii.escape(value.toString().replace("\\", "\\\\").replace("\"", "\\\"")) + '"';
    }
}
