package io.tollgate.kafka.config;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Kafka's own settings on which the agent's limits depend, with Kafka's defaults and overrides.
 * Topic configs are not here: the agent asks each log for those.
 *
 * @param cleanerBytes the heap that the log cleaner takes at the start, whether it works or not
 * @param cleanerThreads each has an equal part of those bytes
 * @param producerIdMs for how long a log keeps an idle producer's entry
 * @param transactionalIdMs for how long a coordinator keeps an idle transactional ID
 * @param transactionMs for how long a transaction can stay open
 * @param requestMs for how long a broker waits for another one's answer
 * @param quotaWindowMs for how long a request counts for a client quota, at most
 */
public record KafkaLimits(
        long cleanerBytes,
        long cleanerThreads,
        long producerIdMs,
        long transactionalIdMs,
        long transactionMs,
        long requestMs,
        long quotaWindowMs) {
    private static final String CLEANER_BYTES = "log.cleaner.dedupe.buffer.size";
    private static final String CLEANER_THREADS = "log.cleaner.threads";
    private static final String PRODUCER_ID_MS = "producer.id.expiration.ms";

    /** Those that an operator can change while the broker runs. */
    public static final Set<String> DYNAMIC = Set.of(CLEANER_BYTES, CLEANER_THREADS, PRODUCER_ID_MS);

    public static final KafkaLimits DEFAULTS = read(Map.of());

    /**
     * Kafka's limits on connections. They are dynamic too, but each listener has a key of its own,
     * so no fixed list of keys tells of a change.
     *
     * @param byListener by its name in lower case
     * @param byHost these replace {@code perAddress}
     */
    public record Connections(long total, Map<String, Long> byListener, long perAddress, Map<String, Long> byHost) {
        private static final String TOTAL = "max.connections";
        private static final String LISTENER = "listener.name.";

        public static Connections read(Map<String, ?> properties) {
            Map<String, Long> byListener = new HashMap<>();
            for (String key : properties.keySet()) {
                int end = key.length() - TOTAL.length() - 1;
                if (key.startsWith(LISTENER) && key.endsWith("." + TOTAL) && end > LISTENER.length()) {
                    byListener.put(key.substring(LISTENER.length(), end), limit(text(properties, key)));
                }
            }
            Map<String, Long> byHost = new HashMap<>();
            for (String override :
                    text(properties, "max.connections.per.ip.overrides").split(",")) {
                // An IPv6 address has colons, too.
                int colon = override.lastIndexOf(':');
                if (colon > 0) {
                    byHost.put(override.substring(0, colon).strip(), limit(override.substring(colon + 1)));
                }
            }
            return new Connections(
                    limit(text(properties, TOTAL)), byListener, limit(text(properties, TOTAL + ".per.ip")), byHost);
        }

        /** Kafka ignores an override whose key spells the listener's name in any other way. */
        public long ofListener(String name) {
            return byListener.getOrDefault(name.toLowerCase(Locale.ROOT), total);
        }

        /** A limit of 0 blocks clients altogether, so it cannot apply to one that is connected. */
        private static long limit(String text) {
            long limit = whole(text, 0);
            return limit > 0 ? limit : Integer.MAX_VALUE;
        }
    }

    static KafkaLimits read(Map<String, ?> properties) {
        long cleanerThreads = whole(text(properties, CLEANER_THREADS), 1);
        boolean hasCleaner =
                cleanerThreads > 0 && !text(properties, "log.cleaner.enable").equalsIgnoreCase("false");
        long quotaWindows = whole(text(properties, "quota.window.num"), 11) + 1;
        return new KafkaLimits(
                hasCleaner ? whole(text(properties, CLEANER_BYTES), 128L << 20) : 0,
                cleanerThreads,
                whole(text(properties, PRODUCER_ID_MS), 86_400_000),
                whole(text(properties, "transactional.id.expiration.ms"), 7 * 86_400_000L),
                whole(text(properties, "transaction.max.timeout.ms"), 900_000),
                whole(text(properties, "request.timeout.ms"), 30_000),
                quotaWindows * whole(text(properties, "quota.window.size.seconds"), 1) * 1_000);
    }

    /** Kafka does not start with a value that is no number. */
    private static long whole(String text, long kafkasDefault) {
        try {
            return Long.parseLong(text.strip());
        } catch (NumberFormatException unset) {
            return kafkasDefault;
        }
    }

    private static String text(Map<String, ?> properties, String key) {
        return Objects.toString(properties.get(key), "").strip();
    }
}
