package io.tollgate.kafka.jvm;

/** Runs a task when it is due. See {@link Jvm#startTicker}. */
public interface Ticker {
    /** Asks for a tick before it is due. Any thread may call it. */
    void wake();

    void close();
}
