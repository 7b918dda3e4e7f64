package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter;
import io.tollgate.kafka.broker.FakeBroker;
import io.tollgate.kafka.broker.Opening;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.broker.TransactionAdapter;
import io.tollgate.kafka.log.Lines;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

/** The decisions at a transaction coordinator, with a real engine and a fake broker. */
class TransactionGuardTest extends GuardRig<TransactionGuardTest.FakeCoordinator> {
    record Refusal(short code, int throttleMs, boolean tellClient) {}

    /** A request is its producer ID or its transactional ID. The partitions have no producer state. */
    static final class FakeCoordinator extends FakeBroker implements TransactionAdapter {
        /** Producer IDs with something in their transactions. */
        private final Set<Long> begun = new HashSet<>();

        final List<Refusal> refusals = new ArrayList<>();
        private final List<Long> aborted = new ArrayList<>();
        private boolean coordinates = true;
        final Map<String, Long> producerIds = new HashMap<>();
        int timeoutMs = 900_000;

        @Override
        public String newTransactionalId(Object request) {
            return producerIds.containsKey(request) ? null : (String) request;
        }

        @Override
        public long producerIdOf(String transactionalId) {
            if (failure != null) {
                throw failure;
            }
            return producerIds.getOrDefault(transactionalId, BrokerAdapter.NONE);
        }

        /** Used for produce requests and for those to the coordinator. */
        @Override
        public long producerId(Object request) {
            if (failure != null) {
                throw failure;
            }
            return (Long) request;
        }

        @Override
        public List<Batch> batches(Object request) {
            return List.of(new Batch("t", 0, (Long) request, 0, 1));
        }

        @Override
        public Presence presence(Batch batch) {
            return Presence.ABSENT;
        }

        @Override
        public TransactionAdapter transactions() {
            return this;
        }

        @Override
        public Presence presence(Object request) {
            return !coordinates ? Presence.NOT_LED : begun.contains(request) ? Presence.PRESENT : Presence.ABSENT;
        }

        @Override
        public void refuse(Object request, short errorCode, String message, Throttle throttle) {
            refusals.add(new Refusal(errorCode, throttle.mutedMs(), throttle.toldMs() > 0));
        }

        @Override
        public int timeoutMs(Object request) {
            return timeoutMs;
        }

        @Override
        public int addedPartitions(Object request) {
            return 1;
        }

        @Override
        public List<Opening> openings(Object request) {
            return List.of(new Opening((Long) request, "t", 0));
        }

        @Override
        public List<String> topics(Object request) {
            return List.of("t");
        }

        @Override
        public long emptyAbort(Object request) {
            return !coordinates || begun.contains(request) ? BrokerAdapter.NONE : (Long) request;
        }

        @Override
        public void confirmAbort(Object request) {
            aborted.add((Long) request);
        }
    }

    TransactionGuardTest() {
        super(new FakeCoordinator());
    }

    private boolean adds(long producerId) {
        if (guard.interceptAddToTransaction(producerId)) {
            return false;
        }
        broker.begun.add(producerId);
        return true;
    }

    @Test
    void a_new_producer_id_is_charged_where_it_is_added_and_known_where_it_produces() throws Exception {
        guard(2, "enforce");
        assertTrue(adds(1));
        assertTrue(adds(2));
        assertFalse(adds(3));
        assertTrue(adds(1));
        assertFalse(guard.interceptProduce(2L));
        assertEquals(2, total("Admitted"));
        assertEquals(1, total("Throttled"));
        assertEquals(2, total("Known"));
        assertEquals(Set.of(1L, 2L), broker.begun);
    }

    @Test
    void a_producer_id_charged_at_its_first_batch_is_known_where_it_is_added() throws Exception {
        guard(1, "enforce");
        assertFalse(guard.interceptProduce(1L));
        assertTrue(adds(1));
        assertFalse(adds(2));
        assertEquals(1, total("Admitted"));
    }

    @Test
    void a_producer_id_that_the_coordinator_has_is_not_charged() throws Exception {
        guard(1, "enforce");
        for (long producerId = 100; producerId < 200; producerId++) {
            broker.begun.add(producerId);
            assertTrue(adds(producerId));
        }
        assertEquals(0, total("Admitted"));
        assertEquals(100, total("ReRecorded"));
        // Its client starts anew: the transaction is empty, and only the engine still knows the
        // producer ID.
        broker.begun.clear();
        assertTrue(adds(100));
        assertFalse(guard.interceptEndTransaction(101L), "Kafka answers it");
        assertEquals(0, total("Admitted"));
        assertTrue(adds(1), "the quota is untouched");
        assertFalse(adds(2));
    }

    @Test
    void a_producer_id_of_another_topic_is_not_charged_if_the_user_may_write_to_that_topic() throws Exception {
        guard(5, "enforce");
        oldProducers.addedWithoutBudget(this, "other", false, 1);
        oldProducers.addedWithoutBudget(this, "other", false, 2);
        assertTrue(adds(1));
        assertEquals(0, total("Admitted"));
        broker.forbidden.add("other");
        assertTrue(adds(2));
        assertEquals(1, total("Admitted"));
    }

    @Test
    void a_transaction_that_others_coordinate_is_neither_charged_nor_refused() throws Exception {
        guard(1, "enforce");
        broker.coordinates = false;
        for (long producerId = 0; producerId < 10; producerId++) {
            assertFalse(guard.interceptAddToTransaction(producerId));
            assertFalse(guard.interceptEndTransaction(producerId));
        }
        assertEquals(0, total("Admitted"));
    }

    @Test
    void kafka_clients_kafka_python_and_old_libraries_without_a_name_are_not_told_the_throttle_time() throws Exception {
        guard(1, "enforce");
        assertTrue(adds(1));
        assertFalse(adds(2));
        broker.software = "apache-kafka-java";
        assertFalse(adds(3));
        Refusal told = broker.refusals.get(0);
        assertEquals(new Refusal((short) 51, told.throttleMs, true), told);
        assertTrue(told.throttleMs > 10_000 && told.throttleMs <= 30_000, told.toString());
        assertEquals(new Refusal((short) 51, 10_000, false), broker.refusals.get(1));
        broker.software = "kafka-python";
        assertFalse(adds(4));
        assertEquals(new Refusal((short) 51, 10_000, false), broker.refusals.get(2));
        broker.software = "unknown";
        broker.version = 1;
        assertFalse(adds(5));
        assertEquals(new Refusal((short) 51, 10_000, false), broker.refusals.get(3));
    }

    @Test
    void an_abort_succeeds_if_the_producer_id_was_never_admitted() throws Exception {
        guard(1, "enforce");
        assertTrue(adds(1));
        assertFalse(adds(2));
        assertTrue(guard.interceptEndTransaction(2L));
        assertFalse(guard.interceptEndTransaction(1L), "there is something to abort");
        broker.begun.clear();
        assertFalse(guard.interceptEndTransaction(1L), "it was admitted, so Kafka answers it");
        assertEquals(List.of(2L), broker.aborted);
    }

    @Test
    void observing_refuses_nothing_and_counts_each_producer_once() throws Exception {
        guard(5, "observe");
        for (int round = 0; round < 3; round++) {
            for (long producerId = 0; producerId < 40; producerId++) {
                assertTrue(adds(producerId));
            }
        }
        broker.begun.clear();
        assertFalse(guard.interceptEndTransaction(1_000L));
        assertEquals(5, total("Admitted"));
        assertEquals(35, total("Throttled"));
        assertEquals(List.of(), broker.refusals);
    }

    @Test
    void the_log_names_who_is_refused_and_not_who_passes() throws Exception {
        try (Lines lines = new Lines()) {
            guard(1, "enforce");
            assertTrue(adds(1));
            assertFalse(lines.soFar().stream().anyMatch(line -> line.contains("throttled user")));
            assertFalse(adds(2));
            assertFalse(adds(3));
            assertEquals(
                    1,
                    lines.soFar().stream()
                            .filter(line -> line.startsWith("Tollgate throttled user alice (1 request)"))
                            .count());
        }
    }

    @Test
    void a_request_from_a_broker_is_not_counted() throws Exception {
        guard(1, "enforce");
        for (int i = 0; i < 10; i++) {
            assertFalse(guard.interceptAddToTransaction(BrokerAdapter.NONE));
        }
        assertEquals(0, total("Principals"));
    }

    @Test
    void a_failure_inside_is_counted_and_the_request_passes() throws Exception {
        guard(1, "enforce");
        assertTrue(adds(1));
        broker.failure = new IllegalStateException("on purpose");
        assertFalse(guard.interceptAddToTransaction(2L));
        assertEquals(1, total("Faults"));
        guard.close();
        assertFalse(guard.interceptAddToTransaction(3L));
        assertFalse(guard.interceptEndTransaction(3L));
    }

    /** With KIP-890, the end of a transaction is all that its coordinator sees of a producer. */
    @Test
    void transactional_ids_that_go_on_committing_are_no_leak() throws Exception {
        SteppedJvm jvm = new SteppedJvm();
        guard(1_000_000, "pack", jvm);
        for (boolean commits : new boolean[] {true, false}) {
            broker.clientId = commits ? "streams" : "leak";
            long first = broker.producerIds.size();
            for (long id = first; id < first + 1_100; id++) {
                assertFalse(guard.interceptInit("name-" + id));
                broker.producerIds.put("name-" + id, id);
                guard.initHandled();
                jvm.advance(1);
                for (long earlier = first; commits && earlier <= id; earlier++) {
                    assertFalse(guard.interceptEndTransaction(earlier));
                }
            }
            Object advice = ManagementFactory.getPlatformMBeanServer()
                    .getAttribute(new ObjectName(guard.jmxName()), "StopAdvice");
            assertEquals(commits, advice.equals(""), advice::toString);
        }
    }
}
