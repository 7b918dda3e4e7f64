package io.tollgate.kafka.broker;

import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import java.util.List;

/**
 * Everything that the agent needs from a broker's transaction coordinator, without a Kafka type.
 * Three kinds of requests come here. They ask for a producer ID (InitProducerId), add partitions or
 * offsets to a client's transaction (AddPartitionsToTxn, AddOffsetsToTxn), or end it (EndTxn). Every
 * method may throw anything, as in {@link BrokerAdapter}.
 */
public interface TransactionAdapter {
    /**
     * The transactional ID that a request for a producer ID would create here. Null if it names
     * none, the coordinator has it already, the coordinator is loading or on another broker, or the
     * broker denies the request.
     *
     * <p>Takes locks, so the caller must hold none.
     */
    String newTransactionalId(Object request);

    /**
     * The producer ID that the coordinator has for it, or {@link BrokerAdapter#NONE}.
     *
     * <p>Takes locks, so the caller must hold none.
     */
    long producerIdOf(String transactionalId);

    /**
     * The producer ID of a request that adds or ends; {@link BrokerAdapter#NONE} if only brokers
     * send such.
     */
    long producerId(Object request);

    /**
     * What the broker knows of the producer ID of a request that adds. PRESENT: something was added
     * to a transaction of it before, or one of the partitions has state for it. NOT_LED: Kafka
     * refuses the request, because the transaction has another coordinator or another producer ID,
     * because the user lacks a permission, or because a partition does not exist.
     *
     * <p>Takes locks, so the caller must hold none.
     */
    Presence presence(Object request);

    /**
     * The transaction timeout that a request for a producer ID names, or that the coordinator has
     * for a request that adds.
     *
     * <p>Takes locks, so the caller must hold none.
     */
    int timeoutMs(Object request);

    /** How many partitions a request adds at most. Also of one that a broker sends for clients. */
    int addedPartitions(Object request);

    /** The partitions that a client's request adds. */
    List<Opening> openings(Object request);

    /** The topics of the partitions that a request adds. */
    List<String> topics(Object request);

    /**
     * Answers a request that adds or asks for a producer ID with an error, and throttles its connection.
     * If this throws, the request has not been answered.
     */
    void refuse(Object request, short errorCode, String message, Throttle throttle);

    /**
     * The producer ID of a request that aborts a transaction to which nothing was ever added;
     * otherwise {@link BrokerAdapter#NONE}, also for newer clients, whom Kafka answers without an
     * error, and for a user who may not use the transactional ID.
     *
     * <p>Takes locks, so the caller must hold none.
     */
    long emptyAbort(Object request);

    /** Answers an abort with success. */
    void confirmAbort(Object request);
}
