package io.tollgate.kafka.config;

/** How much the agent may do. {@link Capability} has the details. */
public enum Mode {
    /** It bounds the heap, and refuses producer IDs over the quota. */
    ENFORCE,
    /** It does all that loses nothing, and says what else mode enforce would do. */
    PACK,
    /** It changes nothing. A producer ID over the quota is counted as throttled, once. */
    OBSERVE,
    /** Nothing is counted or refused. */
    OFF;

    /** Its name in the properties file. */
    public String word() {
        return Setting.word(this);
    }

    /**
     * Begins a line about what only mode enforce does. The words stand whole, for those who search
     * for them. A line that comes after a switch to off names observe.
     */
    public String would() {
        return this == PACK ? "Tollgate in mode pack would" : "Tollgate in mode observe would";
    }
}
