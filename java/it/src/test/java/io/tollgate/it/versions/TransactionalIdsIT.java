package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.Ci;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.SaslUsers;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** New transactional IDs on each Kafka version. Each test has a user, whose next token comes after 12 minutes. */
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
@Ci
class TransactionalIdsIT {
    private static final int QUOTA = 5;
    private static final int THREADS = 32;
    private static final int REQUEST_THREADS = 4;
    private static final int NAMES = 10;
    private static final Errors REFUSED = Errors.COORDINATOR_LOAD_IN_PROGRESS;
    private static BrokerProcess broker;

    TransactionalIdsIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        broker = version.guarded("transactional")
                .users("flood", "neighbour", "writer", "observed", "brief", "denied", "forbidden")
                .property(
                        "authorizer.class.name",
                        version.zooKeeper()
                                ? "kafka.security.authorizer.AclAuthorizer"
                                : "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .property(
                        "super.users",
                        "User:ANONYMOUS;User:admin;User:flood;User:neighbour;User:writer;User:observed;User:brief;"
                                + "User:denied")
                .property("unstable.api.versions.enable", "true")
                .property(Guarded.RATE, Integer.toString(QUOTA))
                .property("num.io.threads", Integer.toString(REQUEST_THREADS))
                .property(Guarded.MAX_THROTTLE, "50")
                .start();
        try (RawProducer raw = connect(SaslUsers.ADMIN)) {
            // Until a client looks for a coordinator, this broker is none.
            for (int i = 0; i < NAMES; i++) {
                assertEquals(Errors.NOT_COORDINATOR, ask(raw, "elsewhere-" + i));
            }
            assertEquals(0, Guarded.total(broker, "Admitted"));
            TransactionalIds.await(raw, "first");
        }
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    @AfterEach
    void nothing_failed() throws Exception {
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    private static RawProducer connect(String user) throws IOException {
        return new RawProducer(broker, user, 60_000);
    }

    private static Errors ask(RawProducer raw, String id) throws IOException {
        return Errors.forCode(TransactionalIds.ask(raw, id).errorCode());
    }

    @Test
    void what_kafka_denies_costs_no_quota() throws Exception {
        TransactionalIds.createUnseen(broker, SaslUsers.ADMIN, "unseen", 1);
        try (RawProducer raw = connect("denied")) {
            OldTransaction transaction = OldTransaction.of(raw, "unseen-0");
            for (int i = 0; i < 2 * QUOTA; i++) {
                assertEquals(
                        Errors.INVALID_TRANSACTION_TIMEOUT.code(),
                        TransactionalIds.ask(raw, "endless-" + i, (short) 4, Integer.MAX_VALUE)
                                .errorCode());
                if (hasTwoPhaseCommit()) {
                    assertEquals(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, askForTwoPhases(raw, "prepared-" + i));
                }
            }
            assertEquals(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    transaction.add("nowhere", 0).error());
            assertHasNoPlace("denied");

            broker.createTopic("somewhere", 1);
            assertEquals(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    transaction.add("somewhere", 1).error());
            assertHasNoPlace("denied");
            assertEquals(Errors.NONE, transaction.add("somewhere", 0).error());
            assertEquals(1, Guarded.of(broker, "denied", "Admitted"));
        }
        assertEquals("none", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
    }

    /** A user gets a place in the engine, and an MBean, only with its first producer ID. */
    private static void assertHasNoPlace(String user) throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            assertFalse(jmx.has(Guarded.TOTALS + ",user=" + user));
        }
    }

    private static boolean hasTwoPhaseCommit() {
        return broker.kafkaVersion().compareTo("4.1") > 0;
    }

    /** This broker has not switched that on. */
    private static Errors askForTwoPhases(RawProducer raw, String id) throws IOException {
        short version = 6;
        InitProducerIdRequestData request = new InitProducerIdRequestData()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(60_000)
                .setEnable2Pc(true);
        ByteBuffer answer = raw.call(ApiKeys.INIT_PRODUCER_ID, version, request);
        return Errors.forCode(new InitProducerIdResponseData(new ByteBufferAccessor(answer), version).errorCode());
    }

    /**
     * Lets many connections of the user "flood" ask for new IDs at once. Returns how many of that
     * user's IDs the coordinator then has.
     */
    private static long race(String prefix, IntFunction<String> addressOfThread) throws Exception {
        AtomicInteger threadNumbers = new AtomicInteger();
        AtomicInteger names = new AtomicInteger();
        Callable<Void> flood = () -> {
            String address = addressOfThread.apply(threadNumbers.incrementAndGet());
            try (RawProducer raw = new RawProducer(broker, "flood", 60_000, address)) {
                for (int i = 0; i < NAMES; i++) {
                    InitProducerIdResponseData answer = TransactionalIds.ask(raw, prefix + names.incrementAndGet());
                    Errors expected = answer.throttleTimeMs() > 0 ? REFUSED : Errors.NONE;
                    assertEquals(expected, Errors.forCode(answer.errorCode()));
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        List<Future<Void>> floods = threads.invokeAll(Collections.nCopies(THREADS, flood));
        threads.shutdown();
        for (Future<Void> one : floods) {
            one.get();
        }
        try (Admin admin = broker.admin()) {
            return admin.listTransactions().all().get().stream()
                    .filter(kept -> kept.transactionalId().startsWith("flood-"))
                    .count();
        }
    }

    @Test
    void a_flood_from_one_address_leaves_a_burst_and_from_all_addresses_exactly_two() throws Exception {
        // Each further request thread may take one token that was left for other addresses.
        long ofOneAddress = race("flood-one-", thread -> "127.0.0.1");
        assertTrue(ofOneAddress >= QUOTA && ofOneAddress < QUOTA + REQUEST_THREADS, ofOneAddress + " IDs");
        assertEquals(ofOneAddress, Guarded.of(broker, "flood", "Admitted"));

        assertEquals(2 * QUOTA, race("flood-all-", thread -> "127.0.1." + thread));
        assertEquals(2 * QUOTA, Guarded.of(broker, "flood", "Admitted"));
        assertEquals(2 * (THREADS * NAMES - QUOTA), Guarded.of(broker, "flood", "Throttled"));
        assertTrue(broker.log().contains("Tollgate throttled user flood"));
        try (RawProducer raw = connect("flood");
                RawProducer neighbour = connect("neighbour")) {
            assertEquals(Errors.NONE, ask(raw, null), "the coordinator keeps nothing for it");
            assertEquals(Errors.NONE, ask(raw, "first"), "the coordinator has it already");
            assertEquals(Errors.NONE, ask(neighbour, "neighbour"));
        }
    }

    @Test
    void an_id_that_was_charged_writes_and_restarts_for_free() throws Exception {
        broker.createTopic("written", 1);
        try (RawProducer raw = connect("writer")) {
            for (int i = 0; i < QUOTA; i++) {
                assertEquals(Errors.NONE, ask(raw, "writer-" + i));
            }
            assertEquals(REFUSED, ask(raw, "one-too-many"));
            OldTransaction old = OldTransaction.of(raw, "writer-0");
            assertEquals(Errors.NONE, old.add("written", 0).error());
            assertEquals(Errors.NONE, old.abort());
        }
        Properties settings = Producers.settings(broker, "writer", Map.of("transactional.id", "writer-1"));
        for (String run : List.of("first", "second")) {
            try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("written", run)).get();
                producer.commitTransaction();
            }
        }
        assertEquals(QUOTA, Guarded.of(broker, "writer", "Admitted"));
        assertEquals(1, Guarded.of(broker, "writer", "Throttled"));
    }

    /** Retries as a client does. Returns how many answers were that refusal. */
    private static int refusalsUntilItPasses(Errors refusal, Callable<Errors> request) throws Exception {
        int refusals = 0;
        for (Errors error = request.call(); error != Errors.NONE; error = request.call()) {
            assertEquals(refusal, error);
            // Each takes at least 25 ms, and the next token comes after 12 minutes.
            assertTrue(++refusals < 400, "the wait has no limit");
        }
        return refusals;
    }

    @Test
    void over_the_quota_each_request_of_a_transaction_waits_only_briefly() throws Exception {
        broker.createTopic("brief", 1);
        broker.createTopic("brief-too", 1);
        OldTransaction adds;
        OldTransaction writes;
        Guarded.setMode(broker, "off");
        try (RawProducer admin = connect(SaslUsers.ADMIN)) {
            adds = OldTransaction.of(admin, "brief-adds");
            // As if another broker were its coordinator: this one has not seen it add.
            writes = OldTransaction.of(admin, "brief-writes");
            assertEquals(Errors.NONE, writes.add("brief-too", 0).error());
        } finally {
            Guarded.setMode(broker, "enforce");
        }
        try (BatchSender sender = new BatchSender(broker, "brief", "127.0.0.1")) {
            RawProducer raw = sender.connection();
            for (int i = 0; i < QUOTA; i++) {
                assertEquals(Errors.NONE, ask(raw, "brief-" + i));
            }
            int ofInit = refusalsUntilItPasses(
                    REFUSED,
                    () -> Errors.forCode(TransactionalIds.ask(raw, "brief-late", (short) 1, 10_000)
                            .errorCode()));
            assertTrue(ofInit >= 1 && ofInit <= 3, "a client without a name may be kafkajs: " + ofInit);
            assertEquals(
                    Errors.NONE,
                    OldTransaction.of(raw, "brief-late").add("brief", 0).error());
            assertTrue(refusalsUntilItPasses(
                            Errors.CONCURRENT_TRANSACTIONS,
                            () -> adds.on(raw).add("brief", 0).error())
                    > 0);
            assertTrue(refusalsUntilItPasses(
                            Errors.REQUEST_TIMED_OUT,
                            () -> sender.sendTransactional(
                                            writes.id(), "brief-too", 1, writes.producerId(), writes.epoch())
                                    .error())
                    > 0);
        }
        assertEquals(QUOTA, Guarded.of(broker, "brief", "Admitted"));
        assertEquals(3, Guarded.total(broker, "UnchargedTransactionalIds"));
        assertEquals(
                1,
                Guarded.lines(broker).stream()
                        .filter(line ->
                                line.contains("Tollgate lets a new transactional ID pass over the quota of user brief"))
                        .count());
    }

    @Test
    void an_unauthorised_request_gets_kafkas_answer_and_costs_nothing() throws Exception {
        long admitted = Guarded.total(broker, "Admitted");
        try (RawProducer raw = connect("forbidden")) {
            for (int i = 0; i < NAMES; i++) {
                assertEquals(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, ask(raw, "forbidden-" + i));
            }
        }
        assertEquals(admitted, Guarded.total(broker, "Admitted"));
    }

    @Test
    void observing_refuses_none_and_counts_each_once() throws Exception {
        broker.createTopic("observed", 1);
        Guarded.setMode(broker, "observe");
        try (RawProducer raw = connect("observed")) {
            for (int i = 0; i < NAMES; i++) {
                assertEquals(Errors.NONE, ask(raw, "observed-" + i));
                assertEquals(
                        Errors.NONE,
                        OldTransaction.of(raw, "observed-" + i)
                                .add("observed", 0)
                                .error());
            }
        } finally {
            Guarded.setMode(broker, "enforce");
        }
        assertEquals(QUOTA, Guarded.of(broker, "observed", "Admitted"));
        assertEquals(NAMES - QUOTA, Guarded.of(broker, "observed", "Throttled"));
    }
}
