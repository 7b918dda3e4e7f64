package io.tollgate.kafka.config;

import java.util.Map;
import java.util.Objects;

/**
 * Kafka's own settings on which the heap's budget depends.
 *
 * @param cleanerBytes the heap that the log cleaner takes at the start, whether it works or not
 * @param transactionalIdMs for how long a coordinator keeps an idle transactional ID
 * @param transactionMs for how long a transaction can stay open
 */
public record KafkaLimits(long cleanerBytes, long transactionalIdMs, long transactionMs) {
    static KafkaLimits read(Map<String, ?> properties) {
        boolean hasCleaner = !text(properties, "log.cleaner.enable").equalsIgnoreCase("false");
        return new KafkaLimits(
                hasCleaner ? whole(properties, "log.cleaner.dedupe.buffer.size", 128L << 20) : 0,
                whole(properties, "transactional.id.expiration.ms", 7 * 86_400_000L),
                whole(properties, "transaction.max.timeout.ms", 900_000));
    }

    /** Kafka does not start with a value that is no number. */
    private static long whole(Map<String, ?> properties, String key, long kafkasDefault) {
        try {
            return Long.parseLong(text(properties, key));
        } catch (NumberFormatException unset) {
            return kafkasDefault;
        }
    }

    private static String text(Map<String, ?> properties, String key) {
        return Objects.toString(properties.get(key), "").strip();
    }
}
