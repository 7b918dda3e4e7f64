package io.tollgate.kafka.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Reads the offsets that Kafka stores in each log directory. After two lines, such a file has
 * "TOPIC PARTITION OFFSET" in each. An offset that cannot be read counts as 0.
 */
public final class Checkpoints {
    private Checkpoints() {}

    /** Returns the high watermark that Kafka will give a loading log. */
    public static long highWatermark(ProducerState state) {
        return read(state, "replication-offset-checkpoint");
    }

    /**
     * Returns the offset from which Kafka would recover a log after a crash. Kafka stores it once a
     * minute, so it can lag several segments.
     */
    public static long recoveryPoint(ProducerState state) {
        return read(state, "recovery-point-offset-checkpoint");
    }

    private static long read(ProducerState state, String file) {
        String key = state.topic() + " " + state.partition() + " ";
        try (Stream<String> lines = Files.lines(Path.of(state.disk(), file))) {
            return lines.filter(line -> line.startsWith(key))
                    .mapToLong(line -> Long.parseLong(line.substring(key.length())))
                    .findFirst()
                    .orElse(0);
        } catch (IOException | UncheckedIOException | NumberFormatException e) {
            return 0;
        }
    }
}
