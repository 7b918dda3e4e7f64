package io.tollgate.it.versions;

import static org.apache.kafka.common.protocol.Errors.GROUP_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.REQUEST_TIMED_OUT;
import static org.apache.kafka.common.protocol.Errors.TOPIC_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.Ci;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.SaslUsers;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What Kafka denies gets Kafka's answer, costs nothing, and earns nothing. The users may write to
 * the topics and use the transactional IDs that begin with "own". The user "full" has used up its
 * quota.
 */
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
@Ci
class AuthorizationIT {
    private static final int QUOTA = 3;
    private static final short BY_NAME = 9;
    private static final short BY_ID = 13;
    private static final String FULL = "full";
    private static final String FRESH = "fresh";
    private static final AtomicLong IDS = new AtomicLong(1_000_000);
    private static BrokerProcess broker;

    AuthorizationIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        String authorizer = version.zooKeeper()
                ? "kafka.security.authorizer.AclAuthorizer"
                : "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
        broker = version.guarded("authorization")
                .users(FULL, FRESH, "owner")
                .property("authorizer.class.name", authorizer)
                .property("super.users", "User:ANONYMOUS;User:admin;User:owner")
                .property(Guarded.RATE, Integer.toString(QUOTA))
                .property(Guarded.MAX_THROTTLE, "1")
                .start();
        for (String topic : List.of("own", "own-too", "closed")) {
            broker.createTopic(topic, 1);
        }
        try (Admin admin = broker.admin()) {
            for (ResourceType type : List.of(ResourceType.TRANSACTIONAL_ID, ResourceType.TOPIC)) {
                AccessControlEntry write =
                        new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.ALLOW);
                admin.createAcls(List.of(new AclBinding(new ResourcePattern(type, "own", PatternType.PREFIXED), write)))
                        .all()
                        .get();
            }
        }
        try (RawProducer full = connect(FULL)) {
            Eventually.assertEquals(NONE, () -> full.send("own", 1, -1).error());
            for (int i = 0; i < QUOTA; i++) {
                assertEquals(NONE, full.send("own", 1, IDS.incrementAndGet()).error());
            }
        }
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    @AfterEach
    void nothing_failed() throws Exception {
        assertEquals(0, Guarded.total(broker, "Faults"));
        assertEquals("none", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
    }

    private static RawProducer connect(String user) throws IOException {
        return new RawProducer(broker, user, 60_000);
    }

    /** Sends a first batch to each topic, named by a String or a Uuid. Returns their errors. */
    private static List<Errors> produce(RawProducer raw, long producerId, Object... topics) throws IOException {
        short version = topics[0] instanceof Uuid ? BY_ID : BY_NAME;
        ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(60_000);
        for (Object topic : topics) {
            MemoryRecords batch = MemoryRecords.withIdempotentRecords(
                    Compression.NONE,
                    producerId,
                    (short) 0,
                    0,
                    new SimpleRecord(System.currentTimeMillis(), new byte[1]));
            TopicProduceData data =
                    new TopicProduceData().setPartitionData(List.of(new PartitionProduceData().setRecords(batch)));
            request.topicData().add(topic instanceof Uuid id ? data.setTopicId(id) : data.setName((String) topic));
        }
        Map<Object, Errors> errors = new HashMap<>();
        new ProduceResponseData(new ByteBufferAccessor(raw.call(ApiKeys.PRODUCE, version, request)), version)
                .responses()
                .forEach(topic -> errors.put(
                        version == BY_ID ? topic.topicId() : topic.name(),
                        Errors.forCode(topic.partitionResponses().get(0).errorCode())));
        return List.of(topics).stream().map(errors::get).toList();
    }

    /** The coordinator has this transactional ID, and no quota has seen its producer ID. */
    private static OldTransaction unseen(String id) throws Exception {
        Guarded.setMode(broker, "off");
        try (RawProducer admin = connect(SaslUsers.ADMIN)) {
            return OldTransaction.of(admin, id);
        } finally {
            Guarded.setMode(broker, "enforce");
        }
    }

    @Test
    void forbidden_requests_are_denied_with_or_without_a_token_and_cost_nothing() throws Exception {
        OldTransaction others = unseen("others");
        OldTransaction own = unseen("own-transaction");
        for (String user : List.of(FRESH, FULL)) {
            List<Long> before = List.of(Guarded.total(broker, "Admitted"), Guarded.total(broker, "Throttled"));
            List<Errors> topics = new ArrayList<>();
            List<Errors> transactions = new ArrayList<>();
            try (BatchSender sender = new BatchSender(broker, user, "127.0.0.1")) {
                RawProducer raw = sender.connection();
                topics.addAll(produce(raw, IDS.incrementAndGet(), "closed"));
                topics.addAll(produce(raw, IDS.incrementAndGet(), "absent"));
                topics.add(own.on(raw).add("closed", 0).error());
                topics.add(own.on(raw).add("absent", 0).error());
                transactions.add(Errors.forCode(TransactionalIds.ask(raw, "new").errorCode()));
                transactions.add(sender.sendTransactional("others", "own", 1, others.producerId(), others.epoch())
                        .error());
                transactions.add(others.on(raw).add("own", 0).error());
                transactions.add(others.on(raw).addOffsets("group").error());
                transactions.add(others.on(raw).abort());
                assertEquals(
                        GROUP_AUTHORIZATION_FAILED,
                        own.on(raw).addOffsets("group").error());
            }
            topics.forEach(error -> assertEquals(TOPIC_AUTHORIZATION_FAILED, error, user + ": " + topics));
            transactions.forEach(
                    error -> assertEquals(TRANSACTIONAL_ID_AUTHORIZATION_FAILED, error, user + ": " + transactions));
            assertEquals(before, List.of(Guarded.total(broker, "Admitted"), Guarded.total(broker, "Throttled")));
        }
    }

    @Test
    void the_producer_id_of_a_forbidden_topic_is_no_free_pass() throws Exception {
        long borrowed = IDS.incrementAndGet();
        try (RawProducer owner = connect("owner");
                RawProducer full = connect(FULL)) {
            assertEquals(List.of(NONE), produce(owner, borrowed, "closed"));
            assertEquals(List.of(REQUEST_TIMED_OUT), produce(full, borrowed, "own"));
            assertEquals(
                    List.of(REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED),
                    produce(full, borrowed, "own", "closed", "absent"));
        }
    }

    @Test
    void the_same_holds_for_topics_that_are_named_by_id() throws Exception {
        assumeTrue(broker.kafkaVersion().compareTo("4.1") >= 0);
        try (Admin admin = broker.admin();
                RawProducer full = connect(FULL)) {
            var topics = admin.describeTopics(List.of("own", "closed"))
                    .allTopicNames()
                    .get();
            Uuid own = topics.get("own").topicId();
            Uuid closed = topics.get("closed").topicId();
            assertEquals(List.of(TOPIC_AUTHORIZATION_FAILED), produce(full, IDS.incrementAndGet(), closed));
            assertEquals(
                    List.of(REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED),
                    produce(full, IDS.incrementAndGet(), own, closed));
        }
    }
}
