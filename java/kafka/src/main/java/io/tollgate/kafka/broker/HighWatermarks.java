package io.tollgate.kafka.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Reads the high watermarks of logs. One that cannot be read counts as 0, which is never too high.
 */
public final class HighWatermarks {
    /**
     * Kafka's file in each log directory. After two lines, it has "TOPIC PARTITION OFFSET" in each.
     */
    private static final String CHECKPOINT = "replication-offset-checkpoint";

    private HighWatermarks() {}

    /** Returns the high watermark of an open UnifiedLog. */
    public static long of(Object log) {
        try {
            return (Long) Reflection.call(log, "highWatermark");
        } catch (ReflectiveOperationException e) {
            return 0;
        }
    }

    /** Returns the high watermark that Kafka will give a loading log from its checkpoint. */
    public static long stored(ProducerState state) {
        String key = state.topic() + " " + state.partition() + " ";
        try (Stream<String> lines = Files.lines(Path.of(state.disk(), CHECKPOINT))) {
            return lines.filter(line -> line.startsWith(key))
                    .mapToLong(line -> Long.parseLong(line.substring(key.length())))
                    .findFirst()
                    .orElse(0);
        } catch (IOException | UncheckedIOException | NumberFormatException e) {
            return 0;
        }
    }
}
