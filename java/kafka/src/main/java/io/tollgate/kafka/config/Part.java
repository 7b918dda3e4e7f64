package io.tollgate.kafka.config;

/**
 * What the agent can do without. A part is off if this Kafka lacks what it needs. {@code Misfit}
 * has the line for the log, and {@code Parts} knows which are off.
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
    FAILED_LOADS,
    CLEANER_BUFFER,
    BACKGROUND_SYNC,
    METADATA,
    DESCRIBE_PRODUCERS,
    ENDED_TRANSACTIONS,
    PACKED_IDS,
    UNSENT_RESPONSES,
    /** Off if one of their settings is wrong. */
    QUOTAS,
    /** Off if the native library does not load. */
    ENGINE
}
