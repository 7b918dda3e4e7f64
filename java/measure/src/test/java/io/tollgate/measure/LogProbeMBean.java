package io.tollgate.measure;

import java.io.IOException;
import java.security.GeneralSecurityException;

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

    /**
     * Lets one in {@code stride} of the day's first producers append a batch with this sequence to
     * the first partition, as a leader does.
     */
    void writeAgain(Day day, int producers, int stride, int sequence) throws IOException;

    /** Appends a record without a producer, and rolls the log. */
    Took roll(String topic) throws IOException;

    /** Rolls a log that has grown since its last roll. */
    void rollAsItIs(String topic) throws IOException;

    /** Removes the last record, so that Kafka loads a snapshot and replays the log from there. */
    void truncateLast(String topic);

    /** Runs Kafka's cleaner over all segments but the active one. It drops records without a key. */
    void compact(String topic) throws IOException, GeneralSecurityException;

    /** Returns the number of batches in the log. */
    long batches(String topic);

    /** Returns a checksum of all that Kafka tells of the log's entries, whatever their order. */
    long digest(String topic);

    /** Runs Kafka's check for expired producers, with this time on the clock. */
    void expireAt(String topic, long nowMs);

    /** Runs Kafka's check for expired producers, with a clock that is so far ahead. */
    Took expire(String topic, long aheadMs);

    /** Appends a record for each of some steady producers in turn, as a leader does. */
    Took appendSteadily(String topic, int producers, int batches) throws IOException;

    /**
     * Appends the only batches of so many producers as a leader does, beside another log. Returns
     * the most milliseconds for which a hundred appends in a row were blocked or parked.
     */
    long floodBeside(String topic, int producers, String otherTopic, Neighbour other) throws Exception;

    /** Returns the CPU time so far of the sweeps and merges of the agent's store, if it has one. */
    double tidyCpuMs();

    /** Processor time of the network threads and request handlers so far. */
    long requestThreadsCpuNanos();
}
