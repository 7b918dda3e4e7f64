package io.tollgate.measure;

import java.io.IOException;
import java.io.Serializable;

/** Works on the first partition of a topic, with Kafka's own methods and inside the broker. */
public interface LogProbeMBean {
    /** What another log does meanwhile. */
    enum Neighbour {
        IDLE,
        ROLLS_AND_EXPIRES,
        IS_LOCKED
    }

    /**
     * @param longestWaitMs most time that a hundred appends in a row were blocked or parked
     * @param allWaitsMs the same for all appends
     */
    record Waits(long longestWaitMs, long allWaitsMs, Took took) implements Serializable {}

    /** How long the broker's start took to load the log. */
    Took load(String topic);

    /** Appends the only batches of so many producers, as a follower does. */
    void fill(String topic, OneShots.Shape shape, int producers);

    /** Appends the day's batches between two offsets to all its partitions, as a follower does. */
    void replicate(Day day, long from, long to);

    Took roll(String topic) throws IOException;

    /** Runs Kafka's check for expired producers, with a clock that is so far ahead. */
    Took expire(String topic, long aheadMs);

    /** Appends a record for each of some steady producers in turn, as a leader does. */
    Took appendSteadily(String topic, int producers, int batches) throws IOException;

    /** Appends the only batches of so many producers as a leader does, beside another log. */
    Waits floodBeside(String topic, int producers, String otherTopic, Neighbour other) throws Exception;

    /** Processor time of the network threads and request handlers so far. */
    long requestThreadsCpuNanos();
}
