package io.tollgate.kafka.admit;

import io.tollgate.kafka.broker.Client;

/**
 * The error code that a refused client gets. A client library loses the messages if it does not
 * retry after that code, so it depends on the library.
 */
final class RefusalCode {
    /** Kafka's own answer for a partition that the broker does not lead. */
    static final short NOT_LEADER_OR_FOLLOWER = 6;
    /** Every client library that was tested retries after it. */
    static final short REQUEST_TIMED_OUT = 7;
    /** Says what happened. But librdkafka, sarama, aiokafka and kafkajs do not retry after it. */
    static final short THROTTLING_QUOTA_EXCEEDED = 89;

    /**
     * For what is added to a transaction. Every client library that was tested retries after it.
     */
    static final short CONCURRENT_TRANSACTIONS = 51;
    /** For a new transactional ID. Kafka answers this after each restart, so a library has to retry it. */
    static final short COORDINATOR_LOAD_IN_PROGRESS = 14;

    private static final String KAFKA_CLIENTS = "apache-kafka-java";
    /** kafka-clients knows code 89 since 2.7. Before that, it gives up. */
    private static final int PRODUCE_SINCE_2_8 = 9;

    // kafkajs sends no name, and neither do sarama up to 1.45, kafka-python 2.3 and kafka-clients
    // up to 2.3. None of them knows later versions of the requests than these.
    private static final int OLD_TO_COORDINATOR = 2;
    private static final int OLD_PRODUCE = 8;

    private RefusalCode() {}

    private static boolean hidesItsLibrary(String software, int version) {
        return software.equals(Client.UNKNOWN) && version <= OLD_TO_COORDINATOR;
    }

    /**
     * Whether the answer to a produce request may tell the library how long to wait. kafka-python
     * 2.3 then sleeps until its messages expire.
     */
    static boolean takesThrottleTime(String software, int produceVersion) {
        return !software.equals(Client.UNKNOWN) || produceVersion > OLD_PRODUCE;
    }

    /**
     * Into how many refusals the wait for a new transactional ID may be cut. kafkajs gives up after
     * five retries, and has no setting for more. So all that look like it get few, long refusals.
     */
    static int mostRefusalsOfInit(String software, int version) {
        return hidesItsLibrary(software, version) ? 3 : Integer.MAX_VALUE;
    }

    /**
     * Whether a transaction coordinator may tell the library how long to wait. kafka-clients then
     * sleeps for its whole request timeout. kafka-python drops the request if its application sends
     * a message during the wait, and the transaction's messages expire. A library without a name
     * may be an older version of either.
     */
    static boolean takesThrottleTimeInTransactions(String software, int version) {
        return !isKafkaClients(software) && !"kafka-python".equals(software) && !hidesItsLibrary(software, version);
    }

    /** Whether it is Kafka's own Java library, by the name that it sends since 2.4. */
    static boolean isKafkaClients(String software) {
        return KAFKA_CLIENTS.equals(software);
    }

    /**
     * The version that a library sends is no help: Confluent's send that of its platform, and a jar
     * with all dependencies can have the version file of another library.
     *
     * @param software the client library's name, as it sends it
     * @param produceVersion the version of its produce request
     */
    static short of(String software, int produceVersion) {
        return isKafkaClients(software) && produceVersion >= PRODUCE_SINCE_2_8
                ? THROTTLING_QUOTA_EXCEEDED
                : REQUEST_TIMED_OUT;
    }
}
