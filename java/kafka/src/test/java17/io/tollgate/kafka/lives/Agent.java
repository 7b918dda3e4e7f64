package io.tollgate.kafka.lives;

import java.nio.file.Path;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/** The agent, from one start of a broker to its end. Its threads run only when they are told to. */
public interface Agent {
    interface Starter {
        /** Whether this Kafka can run with ZooKeeper. */
        boolean hasZooKeeper();

        /** @param secrets stands for the JVM's random numbers */
        Agent start(long heapBytes, LongSupplier wallMs, LongSupplier secrets, ToLongFunction<Path> freeBytes)
                throws Exception;
    }

    /** What the guard answers to a request. */
    enum Answer {
        PASSES,
        NO_ROOM,
        /** An earlier batch of its producer was refused, and has to come first. */
        NOT_NEXT
    }

    /** With ZooKeeper, a broker loads its logs before it takes requests. */
    void logsWillLoad(Map<String, String> settings);

    /**
     * The broker begins to take requests, and leads each partition.
     *
     * @param settings null if the agent cannot guard this broker
     */
    void join(Map<String, String> settings);

    /** Whether the broker has yet to load its logs or its dynamic configs. */
    void setStarting(boolean isStarting);

    /** As kafka-configs does. */
    void change(Map<String, String> settings);

    /** Shows the guard a produce request for this log. */
    Answer produce(Log log, RawBatch batch);

    /** A minute passes, and each thread that has periodic work does it. */
    void tick();

    void runBackground();

    /** Whether {@link #runBackground} has anything to do. */
    boolean hasBackgroundWork();

    /** Any thread may call it. */
    void packAll();

    /** The broker's guard stops, before Kafka closes the logs. */
    void stop();

    long packedEntries();

    long usedBytes();

    long unpacks();

    /** The heap that packed entries take, without the store's index. */
    long movableBytes();

    /** The heap that all but unpacked and movable entries take. */
    long pinnedBytes();

    /** The entries that it counts as forgotten. */
    long forgotten();

    long faults();
}
