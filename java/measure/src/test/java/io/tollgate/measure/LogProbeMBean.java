package io.tollgate.measure;

import java.io.IOException;

/** Works on logs with Kafka's own methods, inside the broker. A topic stands for its first log. */
public interface LogProbeMBean {
    /** What another log does meanwhile. */
    enum Neighbour {
        IDLE,
        ROLLS_AND_EXPIRES,
        IS_LOCKED
    }

    /** How long the broker's start took to load the log. */
    Took load(String topic);

    /** Appends the only batches of so many producers, as a follower does. */
    void fill(String topic, OneShots.Shape shape, int producers);

    /** Appends the day's batches between two offsets to all its partitions, as a follower does. */
    void replicate(Day day, long from, long to);

    /**
     * As {@link #replicate}, while another writer repeats a batch in the first partition each
     * millisecond. Returns the longest of its appends in milliseconds, without the collector's
     * pauses. Appends that met a roll do not count.
     */
    double replicateBesideWriter(Day day, long from, long to) throws Exception;

    /**
     * Appends random batches of the day below this offset again, as a leader does. Returns how many
     * of them got their first offset.
     */
    int retry(Day day, long belowOffset, int retries, long seed) throws IOException;

    Took roll(String topic) throws IOException;

    /** Runs Kafka's check for expired producers, with a clock that is so far ahead. */
    Took expire(String topic, long aheadMs);

    /** Appends a record for each of some steady producers in turn, as a leader does. */
    Took appendSteadily(String topic, int producers, int batches) throws IOException;

    /**
     * Appends the only batches of so many producers as a leader does, beside another log. Returns
     * the most milliseconds for which a hundred appends in a row were blocked or parked.
     */
    long floodBeside(String topic, int producers, String otherTopic, Neighbour other) throws Exception;

    /** Processor time of the network threads and request handlers so far. */
    long requestThreadsCpuNanos();
}
