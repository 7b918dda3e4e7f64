package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.SaslUsers;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** New transactional IDs on each Kafka version. Each test has a user, whose next token comes after 12 minutes. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
class TransactionalIdsIT {
    private static final int QUOTA = 5;
    private static final int THREADS = 32;
    private static final int NAMES = 10;
    private static final Errors REFUSED = Errors.COORDINATOR_LOAD_IN_PROGRESS;
    private static BrokerProcess broker;

    TransactionalIdsIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        broker = version.guarded("transactional").users("flood", "neighbour", "writer", "observed", "js", "forbidden")
                .property("authorizer.class.name", version.zooKeeper() ? "kafka.security.authorizer.AclAuthorizer"
                        : "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .property("super.users",
                        "User:ANONYMOUS;User:admin;User:flood;User:neighbour;User:writer;User:observed;User:js")
                .property(Guarded.RATE, Integer.toString(QUOTA)).property(Guarded.MAX_THROTTLE, "50").start();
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
    void a_flood_from_many_connections_leaves_exactly_the_quota_at_the_coordinator() throws Exception {
        AtomicInteger names = new AtomicInteger();
        Callable<Void> flood = () -> {
            try (RawProducer raw = connect("flood")) {
                for (int i = 0; i < NAMES; i++) {
                    InitProducerIdResponseData answer = TransactionalIds.ask(raw, "flood-" + names.incrementAndGet());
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
            assertEquals(QUOTA, admin.listTransactions().all().get().stream()
                    .filter(kept -> kept.transactionalId().startsWith("flood-")).count());
        }
        assertEquals(QUOTA, Guarded.of(broker, "flood", "Admitted"));
        assertEquals(THREADS * NAMES - QUOTA, Guarded.of(broker, "flood", "Throttled"));
        assertTrue(broker.log().contains("Tollgate throttled user flood"));
        try (RawProducer raw = connect("flood"); RawProducer neighbour = connect("neighbour")) {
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

    @Test
    void a_client_that_cannot_wait_passes_is_counted_and_waits_when_it_writes() throws Exception {
        broker.createTopic("js", 1);
        try (RawProducer raw = connect("js")) {
            for (int i = 0; i < NAMES; i++) {
                assertEquals(0, TransactionalIds.ask(raw, "js-" + i, (short) 1).errorCode());
            }
            assertEquals(QUOTA, Guarded.of(broker, "js", "Admitted"));
            assertEquals(0, Guarded.of(broker, "js", "Throttled"));
            assertEquals(NAMES - QUOTA, Guarded.total(broker, "UnchargedTransactionalIds"));
            assertEquals(1, Guarded.lines(broker).stream().filter(line -> line.contains("like kafkajs")).count());
            assertEquals(Errors.NONE, OldTransaction.of(raw, "js-0").add("js", 0).error());
            assertEquals(Errors.CONCURRENT_TRANSACTIONS, OldTransaction.of(raw, "js-" + QUOTA).add("js", 0).error());
        }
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
                assertEquals(Errors.NONE, OldTransaction.of(raw, "observed-" + i).add("observed", 0).error());
            }
        } finally {
            Guarded.setMode(broker, "enforce");
        }
        assertEquals(QUOTA, Guarded.of(broker, "observed", "Admitted"));
        assertEquals(NAMES - QUOTA, Guarded.of(broker, "observed", "Throttled"));
    }
}
