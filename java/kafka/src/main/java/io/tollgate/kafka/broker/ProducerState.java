package io.tollgate.kafka.broker;

import io.tollgate.kafka.store.map.ProducerMap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongPredicate;

/**
 * What one log keeps about its producers, without a Kafka type. Only {@link #removeVerifications}
 * needs the log's lock. Without it, {@link #endOffset} may be a moment old.
 */
public interface ProducerState {
    String topic();

    /** Whether the topic is one of Kafka's own. */
    boolean isInternal();

    int partition();

    /** The one of the broker's log directories that has this log. */
    String disk();

    /** The log's own. Kafka renames it when the partition moves or is deleted. */
    Path directory();

    ProducerMap<?> producers();

    int openTransactions();

    /**
     * Producer IDs for which the leader has asked a transaction coordinator, and appended nothing.
     */
    int verifications();

    /** For how long Kafka keeps an entry after the time of its last record. */
    long expirationMs();

    long endOffset();

    /** Tells Kafka's metric ProducerIdCount that the agent has added or removed entries. */
    void publishCount();

    /** Returns Kafka's exception for a failed disk, after which a client tries another leader. */
    RuntimeException storageError(IOException cause);

    /**
     * Removes the verifications that began before this time of the wall clock.
     *
     * @param stays is asked for their producer IDs
     */
    void removeVerifications(long beforeMs, LongPredicate stays);
}
