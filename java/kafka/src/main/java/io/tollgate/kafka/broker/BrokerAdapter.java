package io.tollgate.kafka.broker;

import io.tollgate.kafka.config.Settings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Everything that the agent needs from one broker, without a Kafka type. A request is the object
 * that KafkaApis was called with. Every method may throw anything; Kafka alone then handles the
 * request.
 */
public interface BrokerAdapter {
    /** No batch of the request has a producer ID. */
    long NONE = -1;
    /**
     * The batches of the request have several producer IDs. Only kafka-clients up to 2.4 does that,
     * after batches have expired.
     */
    long SEVERAL = -2;

    /** What a partition knows of a producer ID. */
    enum Presence {
        /**
         * This broker does not lead the partition, or has no such topic. Kafka refuses the batch.
         */
        NOT_LED,
        /** The partition has no state for it. A batch would add some to the broker's heap. */
        ABSENT,
        /** The partition has state for it, so a further batch costs nothing. */
        PRESENT
    }

    /** The broker's properties as they were given, unknown keys included. */
    Map<String, ?> properties();

    /**
     * Calls {@code changed} each time that an operator changes a setting that the agent reads.
     *
     * @param atStart the settings that this broker started with
     */
    void listen(Settings atStart, Consumer<Settings> changed);

    /** The user's name, as in Kafka's own quotas. */
    String user(Object request);

    Client client(Object request);

    /** The version of the request's format: the newest that both the client and the broker know. */
    int version(Object request);

    int sizeInBytes(Object request);

    /**
     * The one producer ID of a produce request, {@link #NONE}, or {@link #SEVERAL}. Allocates
     * nothing.
     */
    long producerId(Object request);

    /** The batches of a produce request that have a producer ID. */
    List<Batch> batches(Object request);

    /** The name of the batch's topic; null if this broker knows no topic with its ID. */
    String topic(Batch batch);

    /** Whether a produce request has a batch of a transaction. */
    boolean isTransactional(Object request);

    /** Whether the user of a produce request may use the transactional ID that it names. */
    boolean mayUseTransactionalId(Object request);

    /** Whether the user of a request of any kind may write to the topic. */
    boolean mayWrite(Object request, String topic);

    /**
     * Looks into the producer state of the batch's partition. Takes the log's lock, so the caller
     * must hold no lock of its own.
     */
    Presence presence(Batch batch);

    /**
     * Whether the batch's producer has an open transaction in its partition. Takes the log's lock,
     * so the caller must hold no lock of its own.
     */
    boolean isInTransaction(Batch batch);

    /**
     * Returns the one of Kafka's {@code log.dirs} that has the batch's partition, as {@link
     * ProducerState#disk} spells it. It is empty if this broker does not lead the partition.
     */
    Optional<String> logDirectory(Batch batch);

    /**
     * Whether the request can be left unanswered now and be handled later, see {@link #resubmit}.
     */
    boolean canResubmit(Object request);

    /**
     * Gives a request back to the broker, which handles it as if it had just come. Blocks until the
     * thread that handled it first is done with it, and while the broker's queue is full.
     */
    void resubmit(Object request) throws InterruptedException;

    /**
     * Answers a produce request with one error for each partition, and throttles its connection, as
     * Kafka does for its own quotas. Topics that the user may not write to get Kafka's own error.
     * With acks=0 the client expects no answer, and the connection is closed. If this throws, the
     * request has not been answered.
     */
    void refuse(Object request, short errorCode, String message, Throttle throttle);

    /** The broker's transaction coordinator. */
    TransactionAdapter transactions();

    /** Call it only if the hooks of the heap's budget fit this Kafka. */
    HeapAdapter heap();
}
