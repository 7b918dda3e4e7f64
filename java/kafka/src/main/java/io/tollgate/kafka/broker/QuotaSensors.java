package io.tollgate.kafka.broker;

import java.util.function.LongConsumer;

/**
 * The sensors of Kafka's own client quotas. With a quota by client ID, Kafka keeps two to six for
 * each client ID, until they have been idle for an hour. With a plug-in for client telemetry, it
 * keeps three more for each client.
 */
public interface QuotaSensors {
    /**
     * A part of a round through all sensors.
     *
     * @param endsRound whether it has reached the last one
     */
    record Swept(long removed, boolean endsRound) {}

    /**
     * Begins to count.
     *
     * @param change gets the bytes of each sensor that comes, and minus those of each that goes. It
     *     runs under the lock of all metrics, so it must be quick
     */
    void watch(LongConsumer change) throws ReflectiveOperationException;

    void unwatch();

    /**
     * Removes sensors that can no longer throttle anybody. For one thread.
     *
     * @param most how many sensors it looks at. The next call goes on from there
     */
    Swept removeIdle(int most, long wallMs) throws ReflectiveOperationException;

    /** While the sensors are over their share, the agent's refusals add none. */
    void setOverShare(boolean isOver);

    /** While they are over their share: the bytes that the request's client would add. Else 0. */
    int bytesAddedBy(Object request);
}
