package io.tollgate.kafka.config;

/** What happens to a producer ID over the quota. */
public enum Mode {
    /** It is refused until the quota has room again. */
    ENFORCE,
    /** It is counted as throttled, once, and passes. */
    OBSERVE,
    /** Nothing is counted or refused. */
    OFF;

    /** Its name in the properties file. */
    public String word() {
        return Setting.word(this);
    }
}
