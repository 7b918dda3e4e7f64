package io.tollgate.kafka.broker;

import io.tollgate.kafka.compat.Acls;
import io.tollgate.kafka.compat.Kafka35Acls;
import io.tollgate.kafka.compat.Kafka35Logs;
import io.tollgate.kafka.compat.Kafka35Quotas;
import io.tollgate.kafka.compat.Kafka35Records;
import io.tollgate.kafka.compat.Kafka35Requests;
import io.tollgate.kafka.compat.Kafka35TopicIds;
import io.tollgate.kafka.compat.Kafka38Quotas;
import io.tollgate.kafka.compat.Kafka40Quotas;
import io.tollgate.kafka.compat.Kafka41Logs;
import io.tollgate.kafka.compat.Kafka41TopicIds;
import io.tollgate.kafka.compat.Kafka42Quotas;
import io.tollgate.kafka.compat.Kafka43Records;
import io.tollgate.kafka.compat.Kafka44Acls;
import io.tollgate.kafka.compat.Kafka44Quotas;
import io.tollgate.kafka.compat.Kafka44Requests;
import io.tollgate.kafka.compat.Logs;
import io.tollgate.kafka.compat.Quotas;
import io.tollgate.kafka.compat.Records;
import io.tollgate.kafka.compat.Requests;
import io.tollgate.kafka.compat.TopicIds;
import io.tollgate.kafka.config.Part;
import io.tollgate.kafka.config.Parts;
import java.util.List;
import java.util.Set;
import kafka.server.KafkaApis;

/**
 * A range of Kafka versions that the agent calls in the same way: one row of {@link #ALL}. To
 * support a version that changed some of these calls, add a row, and the changed calls to
 * {@code kafka-compat}. A version that changed none needs nothing: a broker is recognised by its
 * classes ({@code CompatibilityCheck}) and not by its number.
 *
 * <p>The class literals here load classes of the agent, and none of Kafka's: KafkaApis is still
 * being loaded when this table is read.
 *
 * @param name for the log
 * @param request the first parameter's type of {@code KafkaApis.handleProduceRequest}
 * @param requestLocal the second's
 */
public record Generation(
        String name,
        String request,
        String requestLocal,
        Class<? extends Acls> acls,
        Class<? extends Requests> requests,
        Class<? extends Records> records,
        Class<? extends TopicIds> topicIds,
        Class<? extends Logs> logs,
        Class<? extends Quotas> quotas) {
    private static final String CHANNEL_REQUEST = "kafka.network.RequestChannel$Request";
    private static final String REQUEST = "org.apache.kafka.network.Request";
    private static final String SCALA_LOCAL = "kafka.server.RequestLocal";
    private static final String LOCAL = "org.apache.kafka.server.common.RequestLocal";

    /** Newest first. */
    public static final List<Generation> ALL = List.of(
            new Generation(
                    "Kafka 4.4",
                    REQUEST,
                    LOCAL,
                    Kafka44Acls.class,
                    Kafka44Requests.class,
                    Kafka43Records.class,
                    Kafka41TopicIds.class,
                    Kafka41Logs.class,
                    Kafka44Quotas.class),
            new Generation(
                    "Kafka 4.3",
                    CHANNEL_REQUEST,
                    LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka43Records.class,
                    Kafka41TopicIds.class,
                    Kafka41Logs.class,
                    Kafka42Quotas.class),
            new Generation(
                    "Kafka 4.2",
                    CHANNEL_REQUEST,
                    LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka35Records.class,
                    Kafka41TopicIds.class,
                    Kafka41Logs.class,
                    Kafka42Quotas.class),
            new Generation(
                    "Kafka 4.1",
                    CHANNEL_REQUEST,
                    LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka35Records.class,
                    Kafka41TopicIds.class,
                    Kafka41Logs.class,
                    Kafka40Quotas.class),
            new Generation(
                    "Kafka 4.0",
                    CHANNEL_REQUEST,
                    LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka35Records.class,
                    Kafka35TopicIds.class,
                    Kafka35Logs.class,
                    Kafka40Quotas.class),
            new Generation(
                    "Kafka 3.8",
                    CHANNEL_REQUEST,
                    SCALA_LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka35Records.class,
                    Kafka35TopicIds.class,
                    Kafka35Logs.class,
                    Kafka38Quotas.class),
            new Generation(
                    "Kafka 3.5",
                    CHANNEL_REQUEST,
                    SCALA_LOCAL,
                    Kafka35Acls.class,
                    Kafka35Requests.class,
                    Kafka35Records.class,
                    Kafka35TopicIds.class,
                    Kafka35Logs.class,
                    Kafka35Quotas.class));

    /** The methods of {@link #requests} that only a request which waits for a token needs. */
    public static final Set<String> DELAY_METHODS = Set.of("canResubmit", "isReleased", "resubmit");

    /** The classes without whose calls into Kafka the agent is disabled. */
    public List<Class<?>> code() {
        return List.of(KafkaAdapter.class, requests, records, topicIds, logs, quotas);
    }

    /** The same for transactions. */
    public List<Class<?>> transactionCode() {
        return List.of(KafkaTransactions.class);
    }

    /** @param apis the broker's KafkaApis; null is enough to read requests */
    public BrokerAdapter adapter(Object apis, Parts parts) throws ReflectiveOperationException {
        Acls authorizer = parts.isOff(Part.AUTHORIZATION) ? new NoAcls() : make(acls);
        return new KafkaAdapter(
                (KafkaApis) apis,
                make(requests),
                make(records),
                make(topicIds),
                make(logs),
                make(quotas),
                authorizer,
                parts);
    }

    private static <T> T make(Class<T> type) throws ReflectiveOperationException {
        return type.getConstructor().newInstance();
    }
}
