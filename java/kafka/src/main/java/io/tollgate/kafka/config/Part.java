package io.tollgate.kafka.config;

import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the agent can do without. A part is off if this Kafka lacks what it needs. {@link Misfit}
 * then logs why, and JMX shows it for as long as the broker runs. The brokers of one JVM have the
 * same classes, so they have the same parts.
 */
public enum Part {
    /** Only off while another tool has taken the hooks out of KafkaApis. */
    REQUESTS,
    TRANSACTIONS,
    TRANSACTIONAL_IDS,
    AUTHORIZATION,
    DELAYS,
    DYNAMIC_SETTINGS,
    QUOTA_NAME,
    QUOTA_VALUES,
    USER_QUOTAS,
    OLD_PRODUCERS,
    HEAP_BUDGET,
    TRANSACTIONAL_IDS_IN_BUDGET,
    EXPIRED_PRODUCERS,
    CLIENT_SENSORS,
    CLEANER_BUFFER,
    BACKGROUND_SYNC,
    METADATA,
    DESCRIBE_PRODUCERS,
    /** Off if one of their settings is wrong. */
    QUOTAS,
    /** Off if the native library does not load. */
    ENGINE;

    private volatile boolean isOff;

    public void switchOff() {
        isOff = true;
    }

    public void switchOn() {
        isOff = false;
    }

    public boolean isOff() {
        return isOff;
    }

    public static long countThoseOff() {
        return thoseOff().count();
    }

    /** Such as {@code delays,dynamic-settings}. Never empty: Prometheus drops an empty label. */
    public static String namesOfThoseOff() {
        String names = thoseOff().map(Setting::word).collect(Collectors.joining(","));
        return names.isEmpty() ? "none" : names;
    }

    private static Stream<Part> thoseOff() {
        return Arrays.stream(values()).filter(Part::isOff);
    }
}
