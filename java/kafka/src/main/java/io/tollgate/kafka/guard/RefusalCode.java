package io.tollgate.kafka.guard;

import io.tollgate.kafka.broker.Client;

/**
 * The error code that a refused client gets. A client library loses the messages if it does not
 * retry after that code, so it depends on the library.
 */
final class RefusalCode {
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

    private static final int INIT_OF_KAFKAJS = 1;

    private RefusalCode() {}

    /**
     * Whether a client can wait for a new transactional ID. kafkajs gives up after five tries with
     * any code, and has no setting for more. It sends no name, so the format of its request tells.
     */
    static boolean retriesInit(String software, int initVersion) {
        return !(software.equals(Client.UNKNOWN) && initVersion == INIT_OF_KAFKAJS);
    }

    /**
     * Whether a transaction coordinator may tell the library how long to wait. kafka-clients then
     * sleeps for its whole request timeout. kafka-python drops the request if its application sends
     * a message during the wait, and the transaction's messages expire.
     */
    static boolean takesThrottleTimeInTransactions(String software) {
        return !isKafkaClients(software) && !"kafka-python".equals(software);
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
