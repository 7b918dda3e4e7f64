package io.tollgate.kafka.keep;

/** Gives the tests of other packages the pauses between two ticks, in milliseconds. */
public final class TickPauses {
    public static final long CALM_MS = Tick.CALM_MS;
    public static final long BUSY_MS = Tick.BUSY_MS;

    private TickPauses() {}
}
