package io.tollgate.kafka.lives;

import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/** The agent, from one start of a broker to its end. Its threads run only when they are told to. */
public interface Agent {
    interface Starter {
        /** @param secrets stands for the JVM's random numbers */
        Agent start(long heapBytes, LongSupplier wallMs, LongSupplier secrets, LongSupplier freeBytes) throws Exception;
    }

    /** Before the first call, it is as on a broker that the agent does not guard. */
    void configure(Map<String, String> settings);

    void tick();

    void runBackground();

    /** Any thread may call it. */
    void packAll();

    /** The broker's guard stops, before Kafka closes the logs. */
    void stop();

    long packedEntries();

    long usedBytes();

    long unpackings();

    long forgotten();

    /** The producers that it has forgotten since the last call, or found expired, by partition. */
    Map<String, Set<Long>> takeRemoved();

    long faults();
}
