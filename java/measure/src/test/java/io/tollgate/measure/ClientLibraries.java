package io.tollgate.measure;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.agent.Quota;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Ports;
import io.tollgate.it.broker.Relay;
import io.tollgate.it.client.ClientProgram;
import io.tollgate.it.client.ClientRun;
import io.tollgate.it.client.Log;
import io.tollgate.it.client.TransactionalIds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs every client library over the quota, one after the other. {@code make test-clients} runs
 * this, and writes the results into docs/clients.md if all tests passed. {@code make test} does not
 * run it, because it takes over twenty minutes.
 */
class ClientLibraries {
    private static final Quota QUOTA = new Quota(10, 2);
    private static final ClientProgram.Load LOAD = new ClientProgram.Load(80, 25, 40);
    private static final ClientProgram.Load TRANSACTIONS = new ClientProgram.Load(60, 10, 20);
    private static final ClientProgram.Load FEWER_ACKS = new ClientProgram.Load(40, 5, 20);
    private static final ClientProgram.Load CROWD = new ClientProgram.Load(20, 10, 20);
    private static final ClientProgram.Load LONG_WAIT = new ClientProgram.Load(12, 3, 12);
    private static final ClientProgram.Load RETIRED = new ClientProgram.Load(6, 4, 6);
    private static final List<String> PROGRAMS = List.of(
            "kafka-clients-4.4.0",
            "kafka-clients-2.8.2",
            "confluent-kafka",
            "confluent-kafka-2.0",
            "kafka-python",
            "kafka-python-2.3",
            "aiokafka",
            "franz-go",
            "sarama",
            "sarama-1.45",
            "kafkajs");
    /** Libraries that need other settings than their defaults. */
    private static final Set<String> ADVISED = Set.of("sarama", "sarama-1.45", "kafkajs");
    /**
     * Libraries that fail or hang if the response to an EndTxn is lost, even if no ID is packed. Only
     * their other requests can meet a retired ID.
     */
    private static final Set<String> NEVER_REPEAT_END = Set.of("kafka-python-2.3", "kafkajs");

    private static final String KAFKA = System.getProperty("tollgate.clients.kafka", BrokerBuilder.NEWEST);
    private static final List<ClientRun> RUNS = new ArrayList<>();
    private static int planned;
    private static int passed;
    private static BrokerProcess broker;

    @BeforeAll
    static void start() throws Exception {
        broker = QUOTA.on(Guarded.broker("clients").kafka(KAFKA)).start();
    }

    @AfterAll
    static void end() throws Exception {
        broker.close();
        if (chosen().equals(PROGRAMS)
                && KAFKA.equals(BrokerBuilder.NEWEST)
                && passed == planned
                && planned > 3 * PROGRAMS.size()) {
            ClientsPage.write(RUNS);
        }
    }

    @TestFactory
    Stream<DynamicTest> over_quota_each_client_delivers_all_once_and_in_order() {
        return each(PROGRAMS, program -> {
            awaitFullQuota();
            long producerIds = broker.producerIdCount();
            ClientRun run;
            try (Quota.Watch watch = QUOTA.new Watch(broker)) {
                run = runAtOnce(program, "advised", LOAD);
                assertTrue(watch.worstExcess() <= 0, "over the quota by " + watch.worstExcess());
            }
            run.assertDelivered();
            assertEquals(LOAD.producers(), broker.producerIdCount() - producerIds);
            assertTrue(run.overQuotaS() >= 20, "over the quota for only " + run.overQuotaS() + " s");
            boolean java = program.startsWith("kafka-clients");
            Errors code = java ? Errors.THROTTLING_QUOTA_EXCEEDED : Errors.REQUEST_TIMED_OUT;
            assertEquals(Set.of(code.name()), run.refused().keySet());
            // Java's client sends a new batch right behind the first one that it repeats. If a
            // batch between the two was refused, too, Kafka answers that the new one is out of
            // order, and the client repeats it.
            if (!java) {
                assertEquals(run.refused(), run.errors());
            }
        });
    }

    /**
     * A token comes every five seconds, so the last producer waits for nearly a minute. These
     * libraries count their retries, and a short throttle time lets them run out in seconds.
     */
    @TestFactory
    Stream<DynamicTest> a_client_that_needs_a_setting_gives_up_without_it_and_delivers_with_it() throws Exception {
        BrokerProcess scarce = Guarded.broker("clients-scarce")
                .kafka(KAFKA)
                .property(Guarded.RATE, "720")
                .property(Guarded.BURST, "0")
                .property(Guarded.MAX_THROTTLE, "500")
                .start();
        return each(ADVISED, program -> {
                    ClientRun without = ClientRun.of(scarce, program, "defaults", LONG_WAIT);
                    ClientRun.tell("%s", without.line());
                    assertGaveUpAndSaidSo(without);
                    ClientRun with = ClientRun.of(scarce, program, "advised", LONG_WAIT);
                    ClientRun.tell("%s", with.line());
                    with.assertDelivered();
                    assertEquals(0, Guarded.total(scarce, "Faults"));
                })
                .onClose(scarce::close);
    }

    /** The broker may mute four connections, and twenty producers wait. */
    @TestFactory
    Stream<DynamicTest> beyond_the_muted_connections_each_client_delivers_and_pauses_between_retries()
            throws Exception {
        BrokerProcess crowded = startCrowded();
        return Stream.of("advised", "transactions")
                .flatMap(mode -> each(PROGRAMS, program -> {
                    long shortened = Guarded.total(crowded, "ShortenedThrottles");
                    long throttled = Guarded.total(crowded, "Throttled");
                    ClientRun run = ClientRun.of(crowded, program, mode, CROWD);
                    long refusals = Guarded.total(crowded, "Throttled") - throttled;
                    double perSecond = refusals / run.result().seconds() / CROWD.producers();
                    ClientRun.tell("%s, %.1f refusals a second for each producer", run.line(), perSecond);
                    run.assertDelivered();
                    assertTrue(Guarded.total(crowded, "ShortenedThrottles") > shortened, "all were muted");
                    assertTrue(perSecond < 50, "the client retries without a pause");
                    assertEquals(0, Guarded.total(crowded, "Faults"));
                }))
                .onClose(crowded::close);
    }

    /**
     * Starts a broker whose agent may mute four connections, a quarter of max.connections. Kafka
     * still accepts all clients: with a second listener, it exempts the inter-broker listener from
     * that limit, and the clients use that one.
     */
    private static BrokerProcess startCrowded() throws Exception {
        BrokerBuilder settings = Guarded.broker("clients-crowded")
                .kafka(KAFKA)
                .property(Guarded.RATE, "7200")
                .property(Guarded.BURST, "0")
                .property("max.connections", "16")
                // Otherwise max.connections would also be the limit of this listener.
                .property("listener.name.client.max.connections", "1000")
                .property("listener.security.protocol.map", "CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT,UNUSED:PLAINTEXT");
        BrokerProcess crowded = settings.build();
        String listeners = "CLIENT://%s,CONTROLLER://127.0.0.1:%d,UNUSED://127.0.0.1:%d";
        settings.property(
                "listeners", listeners.formatted(crowded.bootstrap(), crowded.controllerPort(), Ports.free()));
        crowded.start();
        assertEquals(4, Guarded.total(crowded, "MaxHeldConnections"));
        return crowded;
    }

    private static void assertGaveUpAndSaidSo(ClientRun run) {
        ClientProgram.Result result = run.result();
        assertFalse(result.failed().isEmpty(), "it did not give up, so it needs no setting");
        assertEquals(Set.of(Errors.REQUEST_TIMED_OUT.name()), run.refused().keySet());
        assertEquals(run.load().all(), result.acknowledged() + result.failed().size(), "acknowledged or failed");
        run.assertHonest();
        assertEquals(result.acknowledged(), run.inLog(), "a failed message is in the log");
    }

    @TestFactory
    Stream<DynamicTest> transactions_commit_and_abort_over_the_quota() {
        return each(PROGRAMS, program -> {
            TransactionalIds.createUnseen(broker, program + "-transactions", TRANSACTIONS.producers());
            long throttled = Guarded.total(broker, "Throttled");
            ClientRun run = run(program, "transactions", TRANSACTIONS);
            run.assertDelivered();
            assertMostWaited(run, throttled);
            assertEquals(TRANSACTIONS.producers(), Log.producerIds(broker, program + "-transactions"));
            // Some other libraries add partitions with their first batch, and are refused there.
            if (program.equals("confluent-kafka")) {
                assertEquals(
                        Set.of(Errors.CONCURRENT_TRANSACTIONS.name()),
                        run.refused().keySet(),
                        "each waited before its transaction began");
            }
        });
    }

    @TestFactory
    Stream<DynamicTest> new_transactional_ids_over_the_quota_wait_and_are_charged_once() {
        return each(PROGRAMS, program -> {
            long throttled = Guarded.total(broker, "Throttled");
            ClientRun run = ClientRun.of(broker, program, "transactions", program + "-new-ids", TRANSACTIONS);
            ClientRun.tell("%s (new transactional IDs)", run.line());
            run.assertDelivered();
            assertMostWaited(run, throttled);
            assertFalse(run.refused().containsKey(Errors.REQUEST_TIMED_OUT.name()), "they wait when they start");
            assertEquals(0, Guarded.total(broker, "Faults"));
        });
    }

    /**
     * Only a finished ID is packed, so only a repeated EndTxn can meet a retired one. A relay loses
     * the first response to each EndTxn, and the agent forces the race in half of all lookups.
     */
    @TestFactory
    Stream<DynamicTest> a_repeated_end_of_a_transaction_survives_a_retired_id() throws Exception {
        LostEnds lost = new LostEnds();
        Relay relay = new Relay(clientId -> "127.0.0.1", lost::filter);
        BrokerProcess packing = relay.start(Guarded.broker("clients-packed")
                .kafka(KAFKA)
                .jvmArgument("-Dtollgate.test.unpacked.bytes=0")
                .jvmArgument("-Dtollgate.test.retire=true"));
        return each(PROGRAMS, program -> {
                    boolean repeats = !NEVER_REPEAT_END.contains(program);
                    lost.setLosing(repeats);
                    int before = lost.retired();
                    ClientRun run = ClientRun.of(packing, program, "transactions", program + "-retired", RETIRED);
                    ClientRun.tell("%s, %d EndTxn met a retired ID", run.line(), lost.retired() - before);
                    run.assertDelivered();
                    assertEquals(repeats, lost.retired() > before, "whether an EndTxn met a retired ID");
                    assertEquals(0, Guarded.total(packing, "Faults"));
                })
                .onClose(packing::close)
                .onClose(() -> assertDoesNotThrow(relay::close));
    }

    /** Each waits only briefly, so the time over the quota tells little. */
    private static void assertMostWaited(ClientRun run, long throttledBefore) throws Exception {
        assertTrue(run.overQuotaS() > 0);
        long refusals = Guarded.total(broker, "Throttled") - throttledBefore;
        assertTrue(refusals >= TRANSACTIONS.producers() / 3, "only " + refusals + " refusals");
    }

    /** No library allows these settings for an idempotent producer. */
    @TestFactory
    Stream<DynamicTest> with_fewer_acks_no_client_has_a_producer_id_to_charge() {
        return Stream.of("acks0", "acks1")
                .flatMap(mode -> each(PROGRAMS, program -> {
                    ClientRun run = run(program, mode, FEWER_ACKS);
                    assertEquals(Map.of(), run.failures());
                    assertEquals(0, run.admitted());
                    assertEquals(Map.of(), run.errors());
                    // With acks=0 a library may close before all has arrived, and librdkafka does.
                    if (mode.equals("acks1")) {
                        run.assertHonest();
                        assertEquals(FEWER_ACKS.all(), run.inLog());
                    }
                }));
    }

    private interface Case {
        void run(String program) throws Exception;
    }

    private static Stream<DynamicTest> each(Collection<String> programs, Case test) {
        List<String> some = chosen().stream().filter(programs::contains).toList();
        planned += some.size();
        return some.stream()
                .map(program -> DynamicTest.dynamicTest(program, () -> {
                    test.run(program);
                    passed++;
                }));
    }

    private static List<String> chosen() {
        String only = System.getProperty("tollgate.clients", "");
        List<String> chosen = only.isEmpty() ? PROGRAMS : List.of(only.split(","));
        assertTrue(PROGRAMS.containsAll(chosen), () -> "add to PROGRAMS: " + chosen);
        return chosen;
    }

    private static ClientRun run(String program, String mode, ClientProgram.Load load) throws Exception {
        awaitFullQuota();
        return runAtOnce(program, mode, load);
    }

    /** Waits until the quota is full, so that all runs begin alike. */
    private static void awaitFullQuota() throws InterruptedException {
        Thread.sleep(1_000L * QUOTA.atOnce() / QUOTA.perSecond());
    }

    private static ClientRun runAtOnce(String program, String mode, ClientProgram.Load load) throws Exception {
        ClientRun run = ClientRun.of(broker, program, mode, load);
        ClientRun.tell("%s", run.line());
        RUNS.add(run);
        assertEquals(0, Guarded.total(broker, "Faults"));
        return run;
    }
}
