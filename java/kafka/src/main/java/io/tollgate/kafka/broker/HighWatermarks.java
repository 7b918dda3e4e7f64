package io.tollgate.kafka.broker;

/**
 * Reads the high watermarks of logs. One that cannot be read counts as 0, which is never too high.
 */
public final class HighWatermarks {
    private HighWatermarks() {}

    /** Returns the high watermark of an open UnifiedLog. */
    public static long of(Object log) {
        try {
            return (Long) Reflection.call(log, "highWatermark");
        } catch (ReflectiveOperationException e) {
            return 0;
        }
    }
}
