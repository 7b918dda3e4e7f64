package io.tollgate.kafka.store.ids;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Converts between Kafka's object for a transactional ID and its <i>values</i>: at most {@value
 * #MAX_VALUES} numbers, from which an equal object can be built.
 */
public interface IdForm {
    /** The most values that fit into a row of an {@link IdBlock}, whose length is one byte. */
    int MAX_VALUES = 24;

    /** The index of the value that is the time of the last update, by which Kafka expires an ID. */
    int UPDATED_MS = 0;

    String nameOf(Object metadata);

    /** Returns the bytes of heap that the characters of this name take. */
    int bytesOf(String name);

    /** Returns the lock under which Kafka changes the object. */
    ReentrantLock lockOf(Object metadata);

    /** Whether the ID has no transaction and no change under way, so that it can be packed. */
    boolean isFinished(Object metadata);

    /** Whether Kafka's expiry or {@link #retire} has marked the object. */
    boolean isRetired(Object metadata);

    /** Returns the values of a finished ID. */
    long[] pack(Object metadata);

    Object unpack(String name, long[] values);

    /** Marks the object as Kafka's expiry does, so that it refuses each change from now on. */
    void retire(Object metadata);
}
