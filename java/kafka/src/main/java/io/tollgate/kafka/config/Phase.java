package io.tollgate.kafka.config;

/** Where a log is in its broker's life. */
public enum Phase {
    /** A start loads it. */
    LOADING,
    RUNNING
}
