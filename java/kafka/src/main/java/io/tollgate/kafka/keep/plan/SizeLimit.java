package io.tollgate.kafka.keep.plan;

/**
 * A limit in bytes, with hysteresis.
 *
 * @param bytes the size above which the background thread frees memory
 * @param target the size at which that thread stops, so that it need not start again at once
 * @param assistAbove the size above which appending threads assist. It is above {@code bytes},
 *     because assisting delays an append
 */
public record SizeLimit(long bytes, long target, long assistAbove) {
    /** Returns a limit of at least the slack. */
    static SizeLimit of(long wantedBytes, long slack) {
        long bytes = Math.max(slack, wantedBytes);
        return new SizeLimit(bytes, Math.max(bytes / 2, bytes - slack), bytes + slack);
    }
}
