package io.tollgate.kafka.heap;

/** Runs the {@link Tick} when it is due. Tests bring their own, with a simulated clock. */
interface Ticker {
    /** Asks for a tick before it is due. Any thread may call it. */
    void wake();

    void close();
}
