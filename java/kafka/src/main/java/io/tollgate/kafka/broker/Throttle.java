package io.tollgate.kafka.broker;

/**
 * How a refused client is slowed down. A library that would mishandle a throttle time is not told
 * it.
 *
 * @param toldMs the throttle time in the response
 * @param mutedMs for how long the broker reads nothing from the connection
 */
public record Throttle(int toldMs, int mutedMs) {
    public static final Throttle NONE = new Throttle(0, 0);
}
