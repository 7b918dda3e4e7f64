package io.tollgate.it.versions;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.tollgate.it.BesideOtherClasses;
import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.KafkaConfigs;
import io.tollgate.it.agent.KafkaVersion;
import io.tollgate.it.agent.Quota;
import io.tollgate.it.agent.QuotaAdmin;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Topics;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.Producers;
import io.tollgate.it.client.RawProducer;
import io.tollgate.it.client.TransactionalIds;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.management.JMException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs on each Kafka version, and makes every call that Kafka moved between versions, on a real
 * broker. What doesn't depend on the version is tested on the newest only.
 */
@ExtendWith(PassedVersions.class)
@ParameterizedClass(name = "{0}")
@BesideOtherClasses
@MethodSource("io.tollgate.it.agent.KafkaVersion#supported")
class EachVersionIT {
    private static final Quota QUOTA = new Quota(20, 4);
    private static final int MAX_THROTTLE_MS = 400;
    private static final RawProducer.Answer PASSED = new RawProducer.Answer(Errors.NONE, 0);
    private static BrokerProcess broker;

    EachVersionIT(KafkaVersion version) {
        assertEquals(version.version(), broker.kafkaVersion());
    }

    @BeforeParameterizedClassInvocation
    static void start(KafkaVersion version) throws Exception {
        PassedVersions.begin(version);
        // The name is that of the broker's folder. The agent's output must not depend on the language.
        broker = QUOTA.on(version.guarded("version im Büro"))
                .jvmArgument("-Duser.language=de")
                // The same quota over a longer window: on a busy machine, seconds pass between two
                // requests of one producer.
                .property(Guarded.WINDOW, "20")
                .property(Guarded.BURST, "0.25")
                .property(Guarded.MAX_THROTTLE, Integer.toString(MAX_THROTTLE_MS))
                // A token comes every 250 ms. So a few requests wait, and most are refused.
                .property("producer.id.quota.max.delay.ms", "60")
                .start();
    }

    @AfterParameterizedClassInvocation
    static void end() {
        broker.close();
    }

    /** Sends new producer IDs until one is refused, and returns that answer. */
    private static RawProducer.Answer spend(RawProducer raw, String topic, long firstPid) throws Exception {
        return spend(raw, topic, 1, firstPid);
    }

    private static RawProducer.Answer spend(RawProducer raw, String topic, int partitions, long firstPid)
            throws Exception {
        for (long pid = firstPid; pid < firstPid + 1_000; pid++) {
            RawProducer.Answer answer = raw.send(topic, partitions, pid);
            if (answer.error() != Errors.NONE) {
                return answer;
            }
        }
        return fail("none of 1,000 new producers was refused");
    }

    /** A self-test that fails switches a part off, and one that cannot finish logs a warning. */
    @Test
    void the_self_test_of_packing_passes() throws Exception {
        assertEquals("none", broker.attribute(Guarded.TOTALS, "PartsOffNames"));
        String lines = Guarded.lines(broker).toString();
        assertFalse(lines.contains("test of packing"), lines);
    }

    @Test
    void a_flood_stays_within_the_quota_and_known_producers_pass() throws Exception {
        broker.createTopic("flood", 1);
        long admitted = Guarded.total(broker, "Admitted");
        long throttled = Guarded.total(broker, "Throttled");
        long known = Guarded.total(broker, "Known");
        int passed = 0;
        int refused = 0;
        try (Quota.Watch watch = QUOTA.new Watch(broker);
                RawProducer flood = new RawProducer(broker, "", 20_000);
                RawProducer one = new RawProducer(broker, "", 20_000)) {
            long pid = 1_000_000;
            while (refused < 8 || watch.readings() < Quota.Watch.ENOUGH) {
                RawProducer.Answer answer = flood.send("flood", 1, pid);
                if (answer.error() == Errors.NONE) {
                    passed++;
                } else {
                    refused++;
                    assertEquals(Errors.REQUEST_TIMED_OUT, answer.error());
                    assertTrue(answer.throttleMs() > 0 && answer.throttleMs() <= MAX_THROTTLE_MS, answer.toString());
                    assertEquals(PASSED, one.send("flood", 0, 1, 1_000_000, (short) 0, refused, (short) 1));
                }
                pid++;
                assertTrue(passed < 1_000, "no request is refused");
            }
            assertTrue(watch.worstExcess() <= 0, "over the quota by " + watch.worstExcess());
        }
        assertEquals(passed, Guarded.total(broker, "Admitted") - admitted);
        assertEquals(refused, Guarded.total(broker, "Throttled") - throttled);
        assertEquals(refused, Guarded.total(broker, "Known") - known);
        assertEquals(0, Guarded.total(broker, "Faults"));
        assertEquals(3_600.0 * QUOTA.perSecond(), broker.attribute(Guarded.TOTALS + ",user=ANONYMOUS", "QuotaPerHour"));
        try (Jmx jmx = broker.openJmx()) {
            // Kafka's own metrics show all refusals under one client ID. One for each client would
            // grow with the flood.
            assertTrue(jmx.has("kafka.server:type=Produce,client-id=tollgate"));
            assertFalse(jmx.has("kafka.server:type=Produce,client-id=raw"));
        }
    }

    @Test
    void a_refusal_has_an_error_that_the_client_knows_and_mutes_its_connection() throws Exception {
        broker.createTopic("wire", 3);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            raw.introduce("apache-kafka-java", "4.4.0");
            RawProducer.Answer answer = spend(raw, "wire", 3, 2_000_000);
            long refused = System.nanoTime();
            assertEquals(Errors.THROTTLING_QUOTA_EXCEEDED, answer.error());
            raw.send("wire", 1, 2_000_000);
            long restedMs = (System.nanoTime() - refused) / 1_000_000;
            assertTrue(
                    restedMs >= answer.throttleMs() - 50,
                    "answered after " + restedMs + " ms, throttled for " + answer.throttleMs());
        }
    }

    @Test
    void requests_that_leave_no_producer_id_behind_are_neither_charged_nor_refused() throws Exception {
        broker.createTopic("plain", 1);
        broker.createTopic("plain-spent", 1);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            spend(raw, "plain-spent", 3_000_000);
        }
        long admitted = Guarded.total(broker, "Admitted");
        long throttled = Guarded.total(broker, "Throttled");
        Producers.Seen seen = Producers.run(
                broker,
                "plain",
                1,
                2 * QUOTA.atOnce(),
                5,
                8,
                Map.of("enable.idempotence", "false", "max.in.flight.requests.per.connection", "1"));
        assertEquals(List.of(), seen.errors());
        assertEquals(0, seen.throttledMs());
        Log.assertExactlyOnceInOrder(Log.read(broker, "plain", 1), 2 * QUOTA.atOnce(), 5);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            for (int i = 0; i < 2 * QUOTA.atOnce(); i++) {
                assertEquals(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        raw.send("no-such-topic", 1, 3_001_000 + i).error());
            }
        }
        assertEquals(admitted, Guarded.total(broker, "Admitted"));
        assertEquals(throttled, Guarded.total(broker, "Throttled"));
    }

    @Test
    void with_acks_0_over_the_quota_the_connection_is_closed() throws Exception {
        broker.createTopic("acks", 1);
        long pid = 3_500_000;
        // A request that gets a token passes, and isn't answered. Then try again.
        for (int passed = 0; passed < 20; passed++) {
            pid += 1_000;
            try (RawProducer spender = new RawProducer(broker, "", 20_000);
                    RawProducer raw = new RawProducer(broker, "", 200)) {
                spend(spender, "acks", pid);
                raw.send("acks", 0, 1, pid + 999, (short) 0, 0, (short) 0);
                fail("acks=0 was answered");
            } catch (SocketTimeoutException e) {
                // It passed.
            } catch (EOFException e) {
                return;
            }
        }
        fail("no request was refused");
    }

    @Test
    void a_request_slightly_over_the_quota_waits_and_passes() throws Exception {
        broker.createTopic("delay", 1);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            spend(raw, "delay", 8_000_000);
            for (int i = 0; i < 200; i++) {
                long waited = Guarded.total(broker, "Delayed");
                RawProducer.Answer answer = raw.send("delay", 1, 8_001_000 + i);
                // The count may rise a moment later. Then this request is missed, and another one
                // will do.
                if (answer.equals(PASSED) && Guarded.total(broker, "Delayed") > waited) {
                    // The partition knows the producer, so the request was carried out.
                    assertEquals(PASSED, raw.send("delay", 0, 1, 8_001_000 + i, (short) 0, 1, (short) 1));
                    assertEquals(0, Guarded.total(broker, "DelayedNow"));
                    assertEquals(0, Guarded.total(broker, "Faults"));
                    return;
                }
                // Sooner or later, a request comes just before a token does.
                Thread.sleep(i % 25 * 10);
            }
            fail("no request waited");
        }
    }

    @Test
    void kafkas_client_over_the_quota_loses_nothing_and_keeps_its_order() throws Exception {
        int producers = 24;
        int messages = 15;
        broker.createTopic("java-spent", 1);
        broker.createTopic("java", 1);
        try (Quota.Watch watch = QUOTA.new Watch(broker);
                RawProducer raw = new RawProducer(broker, "", 20_000)) {
            spend(raw, "java-spent", 5_000_000);
            long admitted = Guarded.total(broker, "Admitted");
            long throttled = Guarded.total(broker, "Throttled");
            long producerIds = broker.producerIdCount();
            long refusals = produceErrors(Errors.THROTTLING_QUOTA_EXCEEDED);
            long disordered = produceErrors(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
            Producers.Seen seen = Producers.run(broker, "java", 1, producers, messages, producers, Map.of());
            assertEquals(List.of(), seen.errors());
            assertTrue(seen.throttledMs() > 0, "the client was told to wait");
            assertTrue(seen.retried() > 0);
            assertTrue(watch.worstExcess() <= 0, "over the quota by " + watch.worstExcess());
            assertEquals(producers, Guarded.total(broker, "Admitted") - admitted);
            assertEquals(producers, broker.producerIdCount() - producerIds);
            assertTrue(Guarded.total(broker, "Throttled") > throttled);
            assertTrue(
                    produceErrors(Errors.THROTTLING_QUOTA_EXCEEDED) > refusals, "Kafka's own metrics show the error");
            assertEquals(disordered, produceErrors(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER), "no batch came out of order");
        }
        Log.assertExactlyOnceInOrder(Log.read(broker, "java", 1), producers, messages);
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    private static long produceErrors(Errors error) throws IOException, JMException {
        String bean = "kafka.network:type=RequestMetrics,name=ErrorsPerSec,request=Produce,error=" + error;
        try (Jmx jmx = broker.openJmx()) {
            return jmx.has(bean) ? (Long) jmx.attribute(bean, "Count") : 0;
        }
    }

    @Test
    void an_old_transaction_that_was_refused_and_aborts_leaves_no_producer_id() throws Exception {
        broker.createTopic("aborted", 1);
        TransactionalIds.createUnseen(broker, "aborted", 200);
        long before = Guarded.total(broker, "Admitted");
        int admitted = 0;
        int refused = 0;
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            for (int i = 0; refused < 8; i++) {
                OldTransaction transaction = OldTransaction.of(raw, "aborted-" + i);
                // Some of these transactions add only offsets, which are checked like partitions.
                RawProducer.Answer answer =
                        i % 4 == 3 ? transaction.addOffsets("group") : transaction.add("aborted", 0);
                if (answer.equals(PASSED)) {
                    admitted += i % 4 == 3 ? 0 : 1;
                } else {
                    refused++;
                    assertEquals(Errors.CONCURRENT_TRANSACTIONS, answer.error());
                    assertTrue(answer.throttleMs() > 0 && answer.throttleMs() <= MAX_THROTTLE_MS, answer.toString());
                }
                assertEquals(Errors.NONE, transaction.abort());
                assertTrue(i < 200, "no request is refused");
            }
        }
        assertTrue(admitted > 0 && admitted <= Guarded.total(broker, "Admitted") - before);
        // Markers are written after an abort has been answered, in the order of the aborts.
        int markers = admitted;
        Log.awaitProducerIds(broker, "aborted", count -> count >= markers);
        assertEquals(markers, Log.producerIds(broker, "aborted"));
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    @Test
    void kafkas_client_can_abort_over_the_quota_and_then_commit() throws Exception {
        broker.createTopic("spent", 1);
        broker.createTopic("transactions", 1);
        TransactionalIds.createUnseen(broker, "transactions", 100);
        long admitted = Guarded.total(broker, "Admitted");
        long throttled = Guarded.total(broker, "Throttled");
        int made = 0;
        while (Guarded.total(broker, "Throttled") - throttled < made + 3) {
            assertTrue(made < 100, "no request is refused");
            Map<String, String> settings = Map.of("transactional.id", "transactions-" + made);
            try (KafkaProducer<String, String> producer =
                            new KafkaProducer<>(Producers.settings(broker, "", settings));
                    RawProducer raw = new RawProducer(broker, "", 20_000)) {
                producer.initTransactions();
                producer.beginTransaction();
                // Use up the quota, which takes one refusal.
                spend(raw, "spent", 10_000_000 + 1_000L * made);
                producer.send(new ProducerRecord<>("transactions", 0, null, made + ":aborted"));
                Thread.sleep(50);
                producer.abortTransaction();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("transactions", 0, null, made + ":committed"));
                producer.commitTransaction();
            }
            made++;
        }
        assertEquals(
                IntStream.range(0, made).mapToObj(i -> i + ":committed").toList(), Log.read(broker, "transactions", 1));
        assertEquals(made, Log.producerIds(broker, "transactions"));
        assertEquals(made + Log.producerIds(broker, "spent"), Guarded.total(broker, "Admitted") - admitted);
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    @Test
    void kafkas_clients_commit_and_abort_side_by_side_over_the_quota() throws Exception {
        int producers = 12;
        int messages = 8;
        broker.createTopic("side-spent", 1);
        broker.createTopic("side", 1);
        // These wait when they write, and the others when they start.
        TransactionalIds.createUnseen(broker, "side", producers / 2);
        QuotaAdmin quotas = new QuotaAdmin(broker);
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            spend(raw, "side-spent", 9_000_000);
            // On a slow machine, the usual quota would refill as fast as the producers start.
            quotas.set(QuotaAdmin.DEFAULT_USER, 60);
            Eventually.assertEquals(60.0, EachVersionIT::quotaInForce);
            spend(raw, "side-spent", 9_001_000);
        }
        long throttled = Guarded.total(broker, "Throttled");
        ExecutorService threads = Executors.newFixedThreadPool(producers);
        List<Future<?>> runs = IntStream.range(0, producers)
                .<Future<?>>mapToObj(n -> threads.submit(() -> {
                    abortThenCommit(n, messages);
                    return null;
                }))
                .toList();
        threads.shutdown();
        try {
            Eventually.assertAbove(throttled, () -> Guarded.total(broker, "Throttled"));
        } finally {
            quotas.remove(QuotaAdmin.DEFAULT_USER);
        }
        for (Future<?> run : runs) {
            run.get();
        }
        Eventually.assertEquals(3_600.0 * QUOTA.perSecond(), EachVersionIT::quotaInForce);
        Log.assertExactlyOnceInOrder(Log.read(broker, "side", 1), producers, messages);
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    private static Object quotaInForce() throws Exception {
        return broker.attribute(Guarded.TOTALS + ",user=ANONYMOUS", "QuotaPerHour");
    }

    private static void abortThenCommit(int n, int messages) throws ExecutionException, InterruptedException {
        Properties settings = Producers.settings(broker, "", Map.of("transactional.id", "side-" + n));
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("side", 0, null, n + ":999")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            for (int i = 0; i < messages; i++) {
                producer.send(new ProducerRecord<>("side", 0, null, n + ":" + i));
            }
            producer.commitTransaction();
        }
    }

    @Test
    void a_restart_throttles_and_charges_no_active_producer() throws Exception {
        broker.createTopic("active", 2);
        int active = QUOTA.atOnce() / 2;
        Properties settings = Producers.settings(broker, "", Map.of());
        List<KafkaProducer<String, String>> real = new ArrayList<>();
        try {
            // These clients name the topic by its ID if the broker can do that.
            for (int i = 0; i < 3; i++) {
                real.add(new KafkaProducer<>(settings));
            }
            send(0, active, real);
            OldTransaction old = transact(raw -> OldTransaction.of(raw, "active"));
            QuotaAdmin quotas = new QuotaAdmin(broker);
            // ZooKeeper has such a name in another form.
            Map<String, String> user = QuotaAdmin.user("50 % *+/b");
            quotas.set(user, 5);
            Callable<Long> applied = () -> quotas.lines().stream()
                    .filter(line ->
                            line.equals("Tollgate quota changed: user 50 % *+/b may use 5 new producer IDs per hour"
                                    + " (producer_ids_rate)"))
                    .count();
            Eventually.assertEquals(1L, applied);
            int starts = Guarded.lines(broker).size();
            broker.restart();
            try (Admin admin = broker.admin()) {
                Topics.awaitLeaders(admin, "active", 2);
            }
            // Twice: a request passes unrecorded if the agent looks just before the broker leads
            // the partition, or coordinates the transaction, and Kafka just after.
            for (int sequence = 1; sequence <= 2; sequence++) {
                send(sequence, active, real);
                transact(old::on);
            }
            assertEquals(0, Guarded.total(broker, "Throttled"));
            assertEquals(0, Guarded.total(broker, "Admitted"), "none was charged");
            // One more for the old transaction, at its coordinator.
            assertEquals(active + real.size() + 1, Guarded.total(broker, "ReRecorded"));
            assertEquals(0, Guarded.total(broker, "Faults"));
            assertEquals(2L, applied.call());
            List<String> lines = Guarded.lines(broker);
            assertEquals(
                    starts + 2, lines.size(), "one line per start, one for the quota, none per shutdown: " + lines);
            assertTrue(
                    lines.get(starts)
                            .contains(
                                    "Tollgate guards this broker: mode enforce, default quota 14400 new producer IDs"),
                    lines.get(starts));
            quotas.remove(user);
        } finally {
            real.forEach(producer -> producer.close(Duration.ZERO));
        }
    }

    @Test
    void quotas_in_the_metadata_are_checked_and_take_effect(@TempDir Path temp) throws Exception {
        broker.createTopic("live", 1);
        QuotaAdmin quotas = new QuotaAdmin(broker);
        Map<String, String> user = QuotaAdmin.user("ANONYMOUS");
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            Callable<Object> inForce = () -> {
                // A user that is idle for a window has no bean.
                raw.send("live", 0, 1, 7_000_000, (short) 0, 0, (short) 1);
                return quotaInForce();
            };
            quotas.set(QuotaAdmin.DEFAULT_USER, 80_000);
            Eventually.assertEquals(80_000.0, inForce);
            KafkaConfigs.Result result = new KafkaConfigs(broker, temp)
                    .guarded(
                            "--alter",
                            "--add-config",
                            "producer_ids_rate=90000",
                            "--entity-type",
                            "users",
                            "--entity-name",
                            "ANONYMOUS");
            assertTrue(result.output().endsWith("Completed updating config for user ANONYMOUS."), result.output());
            Eventually.assertEquals(90_000.0, inForce);
            for (double value : new double[] {0, Double.NaN, Double.POSITIVE_INFINITY}) {
                assertThrows(InvalidRequestException.class, () -> quotas.set(user, value));
            }
            assertEquals(Map.of(user, 90_000.0, QuotaAdmin.DEFAULT_USER, 80_000.0), quotas.stored());
            quotas.remove(user);
            Eventually.assertEquals(80_000.0, inForce);
            quotas.remove(QuotaAdmin.DEFAULT_USER);
            Eventually.assertEquals(3_600.0 * QUOTA.perSecond(), inForce);
        }
        assertEquals(0, Guarded.total(broker, "Faults"));
    }

    private interface Begin {
        OldTransaction on(RawProducer connection) throws Exception;
    }

    /** Adds a partition as soon as the coordinator and the quota allow it, then aborts. */
    private static OldTransaction transact(Begin begin) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            OldTransaction transaction = begin.on(raw);
            RawProducer.Answer answer = transaction.add("active", 1);
            for (int i = 0; i < 200 && !answer.equals(PASSED); i++) {
                Thread.sleep(100);
                answer = transaction.add("active", 1);
            }
            assertEquals(PASSED, answer);
            assertEquals(Errors.NONE, transaction.abort());
            return transaction;
        }
    }

    /** Sends batch {@code sequence} of each producer. Repeats refused ones, as a client does. */
    private static void send(int sequence, int active, List<KafkaProducer<String, String>> real) throws Exception {
        try (RawProducer raw = new RawProducer(broker, "", 20_000)) {
            for (int i = 0; i < active; i++) {
                RawProducer.Answer answer;
                do {
                    answer = raw.send("active", i % 2, 1, 6_000_000 + i, (short) 0, sequence, (short) 1);
                } while (answer.error() == Errors.REQUEST_TIMED_OUT);
                assertEquals(PASSED, answer, "producer " + i + ", batch " + sequence);
            }
        }
        for (KafkaProducer<String, String> producer : real) {
            producer.send(new ProducerRecord<>("active", 0, null, "value")).get();
        }
    }
}
