package io.tollgate.kafka.config;

import java.util.Map;
import java.util.Objects;

/**
 * Kafka's own settings on which the heap's budget depends.
 *
 * @param cleanerBytes the heap that the log cleaner takes at the start, whether it works or not
 * @param cleanerThreads each has an equal part of those bytes
 * @param transactionalIdMs for how long a coordinator keeps an idle transactional ID
 * @param transactionMs for how long a transaction can stay open
 * @param requestMs for how long a broker waits for another one's answer
 * @param quotaWindowMs for how long a request counts for a client quota, at most
 */
public record KafkaLimits(
        long cleanerBytes,
        long cleanerThreads,
        long transactionalIdMs,
        long transactionMs,
        long requestMs,
        long quotaWindowMs) {
    public static final KafkaLimits DEFAULTS = read(Map.of());

    static KafkaLimits read(Map<String, ?> properties) {
        boolean hasCleaner = !text(properties, "log.cleaner.enable").equalsIgnoreCase("false");
        return new KafkaLimits(
                hasCleaner ? whole(properties, "log.cleaner.dedupe.buffer.size", 128L << 20) : 0,
                whole(properties, "log.cleaner.threads", 1),
                whole(properties, "transactional.id.expiration.ms", 7 * 86_400_000L),
                whole(properties, "transaction.max.timeout.ms", 900_000),
                whole(properties, "request.timeout.ms", 30_000),
                (whole(properties, "quota.window.num", 11) + 1)
                        * whole(properties, "quota.window.size.seconds", 1)
                        * 1_000);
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
