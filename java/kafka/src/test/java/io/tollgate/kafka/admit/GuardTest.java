package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Tollgate;
import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.broker.Batch;
import io.tollgate.kafka.broker.BrokerAdapter.Presence;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Set;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The guard's decisions on produce requests, with a real engine and a fake broker. Here are also
 * the cases that a real broker rarely shows: dropped users, failures, several producer IDs in a
 * request.
 */
class GuardTest extends ProduceRig {
    @Test
    void over_the_quota_is_refused_and_known_passes() throws Exception {
        guard(2, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertTrue(passes(request(batch(0, 2, 0))));
        assertFalse(passes(request(batch(0, 3, 0))));
        assertTrue(passes(request(batch(1, 1, 0), batch(0, 1, 1))));
        assertEquals(2, total("Admitted"));
        assertEquals(1, total("Throttled"));
        assertEquals(1, total("Known"));
        assertTrue(broker.refusals.get(0) >= 1 && broker.refusals.get(0) <= 30_000, broker.refusals.toString());
        assertTrue(broker.lastMessage.matches("User 'alice' .*producer_ids_rate.*"), broker.lastMessage);
    }

    @Test
    void a_guard_that_fails_to_start_leaves_no_thread_behind() throws Exception {
        guard(1, "enforce");
        Settings settings = Settings.read(broker.properties);
        Tollgate closed = settings.engine();
        closed.close();
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        assertThrows(IllegalStateException.class, () -> Guards.withoutBudget(broker, closed, settings));
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (!before.contains(thread) && thread.getName().startsWith("tollgate-")) {
                thread.join(30_000);
                assertFalse(thread.isAlive(), thread.getName());
            }
        }
    }

    @Test
    void a_producer_id_that_the_partition_has_is_not_charged() throws Exception {
        guard(1, "enforce");
        for (long producerId = 100; producerId < 200; producerId++) {
            broker.append(request(batch(1, producerId, 0)));
        }
        for (long producerId = 100; producerId < 200; producerId++) {
            // One of the two partitions is enough: it is the same producer.
            assertTrue(passes(request(batch(0, producerId, 0), batch(1, producerId, 1))));
        }
        assertEquals(0, total("Admitted"));
        assertTrue(passes(request(batch(0, 1, 0))), "the quota is untouched");
        assertFalse(passes(request(batch(0, 2, 0))));
    }

    @Test
    void a_producer_id_that_one_partition_has_is_not_charged_in_another_later() throws Exception {
        guard(1, "enforce");
        broker.append(request(batch(0, 7, 0)));
        assertTrue(passes(request(batch(0, 7, 1))));
        assertTrue(passes(request(batch(1, 7, 0))));
        assertEquals(0, total("Admitted"));
    }

    @Test
    void a_batch_that_kafka_will_deny_is_not_charged() throws Exception {
        guard(1, "enforce");
        broker.forbidden.add("secret");
        assertFalse(guard.interceptProduce(request(new Batch("secret", 0, 1, 0, 1))));
        broker.isTransactional = true;
        broker.mayUseTransactionalId = false;
        assertFalse(guard.interceptProduce(request(batch(0, 2, 0))));
        assertEquals(0, total("Admitted"));

        broker.mayUseTransactionalId = true;
        assertTrue(passes(request(batch(0, 2, 0))));
        assertEquals(1, total("Admitted"));
    }

    @Test
    void a_transaction_over_the_quota_waits_less_than_a_second_at_its_leader() throws Exception {
        SteppedJvm jvm = new SteppedJvm();
        guard(1, "enforce", jvm);
        broker.isTransactional = true;
        assertTrue(passes(request(batch(0, 1, 0))));
        assertFalse(passes(request(batch(0, 2, 0))));
        jvm.advance(1_000);
        assertTrue(passes(request(batch(0, 2, 0))));
    }

    @Test
    void a_request_to_partitions_that_others_lead_is_neither_charged_nor_refused() throws Exception {
        guard(1, "enforce");
        for (long producerId = 0; producerId < 10; producerId++) {
            assertFalse(guard.interceptProduce(request(batch(9, producerId, 0))));
        }
        assertEquals(0, total("Admitted"));
        assertEquals(0, total("LivePids"));
    }

    @Test
    void a_refused_batch_for_a_partition_that_others_lead_holds_up_nothing() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "1");
        guard(360_000, "enforce");
        long producerId = 1_000;
        while (passes(request(batch(0, producerId, 0), batch(9, producerId, 0)))) {
            producerId++;
        }
        Thread.sleep(30);
        assertFalse(passes(request(batch(0, producerId, 1))));
        // The next batch gets Kafka's own error at once, which sends it to the leader.
        assertTrue(guard.interceptProduce(request(batch(9, producerId, 1))));
        assertEquals("This broker does not lead the partition", broker.lastMessage);
        assertEquals(0, broker.refusals.getLast());
    }

    @Test
    void a_request_without_a_producer_id_is_not_counted() throws Exception {
        guard(1, "enforce");
        for (int i = 0; i < 10; i++) {
            assertFalse(guard.interceptProduce(request()));
        }
        assertEquals(0, total("Principals"));
    }

    @Test
    void a_batch_does_not_overtake_the_refused_one_it_was_sent_behind() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "1");
        guard(360_000, "enforce"); // 100 at once, then one every 10 ms
        long producerId = 1_000;
        while (passes(request(batch(0, producerId, 0)))) {
            producerId++;
        }
        Thread.sleep(30);
        // The quota has room again. The second batch must not be the one that takes it.
        assertFalse(passes(request(batch(0, producerId, 1))));
        assertEquals(0, broker.refusals.get(1), "its turn comes as soon as the first one passed");
        assertTrue(passes(request(batch(0, producerId, 0))));
        assertTrue(passes(request(batch(0, producerId, 1))));
    }

    @Test
    void a_batch_does_not_overtake_once_its_producer_was_admitted_to_another_partition() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "1");
        guard(360_000, "enforce");
        long producerId = 1_000;
        while (passes(request(batch(0, producerId, 0)))) {
            producerId++;
        }
        Thread.sleep(30);
        assertTrue(passes(request(batch(1, producerId, 0))));
        assertFalse(passes(request(batch(0, producerId, 1))), "known by now, but its first batch there is still out");
        assertTrue(passes(request(batch(0, producerId, 0))));
        assertTrue(passes(request(batch(0, producerId, 1))));
    }

    @Test
    void several_producer_ids_in_one_request_are_each_charged() throws Exception {
        guard(3, "enforce");
        assertTrue(passes(request(batch(0, 1, 0), batch(1, 2, 0), batch(2, 3, 0))));
        assertFalse(passes(request(batch(0, 1, 1), batch(1, 4, 0))));
        assertEquals(3, total("Admitted"));
        assertTrue(passes(request(batch(0, 1, 1))));
    }

    @Test
    void a_refused_request_with_several_producer_ids_holds_up_only_new_ones() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "1");
        guard(360_000, "enforce");
        long producerId = 1_000;
        while (passes(request(batch(0, producerId, 0), batch(1, 1, 0)))) {
            producerId++;
        }
        assertTrue(passes(request(batch(1, 1, 5))));
        Thread.sleep(30);
        assertFalse(passes(request(batch(0, producerId, 1))));
    }

    @Test
    void users_beyond_the_limit_do_not_throttle_each_other() throws Exception {
        broker.properties.put(Setting.MAX_USERS.key, "1");
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertFalse(passes(request(batch(0, 2, 0))));
        for (int user = 0; user < 10; user++) {
            assertTrue(passes(new Request("late-" + user, List.of(batch(0, 100 + user, 0)))));
        }
    }

    @Test
    void users_beyond_the_limit_are_counted_and_each_has_its_own_producer_ids() throws Exception {
        broker.properties.put(Setting.MAX_USERS.key, "1");
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        // Each has its own partition, because an ID that a partition has already is never charged.
        assertTrue(passes(new Request("bob", List.of(batch(1, 7, 0)))));
        assertTrue(passes(new Request("carol", List.of(batch(2, 7, 0)))));
        assertEquals(2, total("OverflowPrincipals"));
        assertEquals(2, total("ReRecorded"));
        assertEquals(0, total("Known"), "carol does not share bob's ID");

        assertTrue(passes(new Request("bob", List.of(batch(1, 7, 1)))));
        assertEquals(1, total("Known"));
        assertEquals(2, total("OverflowPrincipals"));
        assertEquals(3, total("LivePids"));
        assertEquals(1, total("Principals"));
        assertEquals(0, total("Throttled"));
        assertFalse(passes(request(batch(0, 7, 0))), "nor does alice, who has used up her quota");
    }

    @Test
    void observing_refuses_nothing_and_counts_each_producer_once() throws Exception {
        guard(5, "observe");
        for (int round = 0; round < 3; round++) {
            for (long producerId = 0; producerId < 40; producerId++) {
                assertTrue(passes(request(batch(0, producerId, round))));
            }
        }
        assertEquals(5, total("Admitted"));
        assertEquals(35, total("Throttled"));
        assertEquals(2 * 40, total("Known"));
        assertEquals(40, total("LivePids"));
        assertEquals(List.of(), broker.refusals);
    }

    @Test
    void users_do_not_share_a_quota() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(new Request("alice", List.of(batch(0, 1, 0)))));
        assertTrue(passes(new Request("bob", List.of(batch(0, 2, 0)))));
        assertFalse(passes(new Request("alice", List.of(batch(0, 3, 0)))));
        assertFalse(passes(new Request("bob", List.of(batch(0, 4, 0)))));
    }

    @Test
    void a_failure_inside_is_counted_and_the_request_passes() throws Exception {
        guard(1, "enforce");
        broker.failure = new IllegalStateException("on purpose");
        try (Lines lines = new Lines()) {
            for (int i = 0; i < 3; i++) {
                assertFalse(guard.interceptProduce(request(batch(0, i, 0))));
            }
            assertEquals(
                    1,
                    lines.soFar().stream()
                            .filter(line -> line.startsWith("Tollgate internal error"))
                            .count());
        }
        assertEquals(3, total("Faults"));
    }

    @Test
    void a_request_that_could_not_be_refused_passes_and_holds_up_nothing() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        broker.failureToRefuse = new IllegalStateException("on purpose");
        assertTrue(passes(request(batch(0, 2, 0))));
        broker.failureToRefuse = null;
        assertTrue(passes(request(batch(0, 2, 1))), "the partition has it");
        assertEquals(1, total("Faults"));
    }

    @Test
    void the_log_names_who_is_throttled_and_not_who_passes() throws Exception {
        guard(1, "enforce");
        try (Lines lines = new Lines()) {
            assertTrue(passes(request(batch(0, 1, 0))));
            broker.failureToRefuse = new IllegalStateException("on purpose");
            assertTrue(passes(request(batch(0, 2, 0))));
            broker.failureToRefuse = null;
            assertEquals(List.of(), throttles(lines));
            assertFalse(passes(request(batch(0, 3, 0))));
            assertFalse(passes(request(batch(0, 4, 0))));
            assertEquals(
                    List.of("Tollgate throttled user alice (1 request). It exceeded its quota of 1 new producer IDs"
                            + " per hour (producer.id.quota.default.rate). It tried 3 new producer IDs in 1"
                            + " min: 100 % from 127.0.0.1 client.id \"rdkafka\" (librdkafka 2.16.0)."
                            + " Let the client reuse producers"
                            + " and transactional IDs. Only if it does so already, raise the quota."
                            + " Run: JMX_PORT= KAFKA_JMX_OPTS= KAFKA_LOG4J_OPTS="
                            + " KAFKA_GC_LOG_OPTS= KAFKA_JVM_PERFORMANCE_OPTS= KAFKA_HEAP_OPTS="
                            + " KAFKA_OPTS=-javaagent:JAR"
                            + " kafka-configs.sh --bootstrap-server"
                            + " localhost:9092 --alter --add-config producer_ids_rate=2 --entity-type users"
                            + " --entity-name alice"),
                    throttles(lines).stream()
                            .map(line ->
                                    line.replaceFirst("'?-javaagent:.* kafka-configs", "-javaagent:JAR kafka-configs"))
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"pack", "observe"})
    void the_log_names_who_would_have_been_throttled(String mode) throws Exception {
        guard(1, mode);
        try (Lines lines = new Lines()) {
            for (long producerId = 0; producerId < 5; producerId++) {
                assertTrue(passes(request(batch(0, producerId, 0))));
            }
            assertEquals(1, throttles(lines).size());
            assertTrue(throttles(lines)
                    .get(0)
                    .startsWith("Tollgate in mode " + mode + " would have throttled user alice (1 request)."
                            + " It exceeded its quota"));
        }
    }

    private static List<String> throttles(Lines lines) {
        return lines.soFar().stream()
                .filter(line -> line.contains("throttled user"))
                .toList();
    }

    @Test
    void a_user_that_was_dropped_for_idleness_is_taken_up_again() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "1");
        broker.properties.put(Setting.SWEEP.key, "20");
        guard(7_200, "enforce"); // 2 at once
        assertTrue(passes(request(batch(0, 1, 0))));
        long deadline = System.nanoTime() + 10_000_000_000L;
        while (total("Principals") > 0) {
            assertTrue(System.nanoTime() < deadline, "swept after a window");
            Thread.sleep(20);
        }
        assertTrue(passes(request(batch(1, 2, 0))));
        assertTrue(passes(request(batch(1, 3, 0))));
        assertFalse(passes(request(batch(1, 4, 0))));
        assertEquals(0, total("Faults"));
    }

    /** The refusal mutes the connection, so the second batch can come seconds after the first. */
    @Test
    void a_batch_does_not_overtake_one_that_came_before_this_broker_was_the_leader() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertFalse(guard.interceptProduce(request(batch(7, 2, 0))), "Kafka turns it away");
        assertFalse(passes(request(batch(0, 2, 0), batch(8, 2, 0))));
        liveQuotas.set("alice", 1e9);
        broker.led.remove(0);
        assertFalse(guard.interceptProduce(request(batch(0, 2, 0))), "Kafka turns it away");
        broker.led.addAll(List.of(0, 7, 8));
        broker.state.add(List.<Object>of(1, 2L));
        assertTrue(passes(request(batch(1, 2, 5))));
        for (int partition : List.of(0, 7, 8)) {
            assertFalse(passes(request(batch(partition, 2, 1))), "partition " + partition);
            assertTrue(passes(request(batch(partition, 2, 0))) && passes(request(batch(partition, 2, 1))));
        }
    }

    @Test
    void a_batch_passes_once_another_leader_has_written_the_refused_one() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertFalse(passes(request(batch(0, 2, 0))));
        broker.append(request(batch(0, 2, 0)));
        assertTrue(passes(request(batch(0, 2, 1))));
    }

    @Test
    void only_mode_enforce_keeps_a_second_batch_behind_one_that_kafka_turned_away() throws Exception {
        for (String mode : List.of("enforce", "pack")) {
            guard(10, mode);
            broker.led.remove(7);
            assertFalse(guard.interceptProduce(request(batch(7, 2, 0))));
            assertEquals(mode.equals("enforce"), guard.interceptProduce(request(batch(7, 2, 1))), "as a follower");
            broker.led.add(7);
            assertEquals(mode.equals("enforce"), guard.interceptProduce(request(batch(7, 2, 1))), "as the leader");
            assertEquals(0, total("Faults"));
            guard.close();
        }
    }

    @Test
    void after_closing_all_passes_in_silence() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        guard.close();
        assertTrue(passes(request(batch(0, 2, 0))));
        assertFalse(ManagementFactory.getPlatformMBeanServer()
                .isRegistered(new ObjectName("kafka.server:type=ProducerIds")));
    }

    @Test
    void presence_is_asked_for_only_when_the_engine_does_not_know() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        broker.led.clear();
        assertTrue(passes(request(batch(0, 1, 1))));
        assertEquals(Presence.NOT_LED, broker.presence(batch(0, 1, 1)));
        assertEquals(1, total("Known"));
    }

    @Test
    void a_refusal_takes_the_lock_of_each_of_its_partitions_once() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        broker.locksTaken = 0;
        assertFalse(passes(request(batch(0, 2, 0), batch(1, 2, 0), batch(2, 2, 0))));
        assertEquals(3, broker.locksTaken);
    }

    @Test
    void a_known_producer_takes_no_lock_of_a_log_for_the_refusals_of_another_user() throws Exception {
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        assertTrue(passes(new Request("bob", List.of(batch(1, 2, 0)))));
        assertFalse(passes(new Request("bob", List.of(batch(1, 1, 0)))));
        broker.locksTaken = 0;
        assertTrue(passes(request(batch(0, 1, 1))));
        assertEquals(0, broker.locksTaken);
    }

    @Test
    void an_old_library_without_a_name_is_not_told_its_wait_and_waits_less_than_its_request_timeout() throws Exception {
        broker.properties.put(Setting.MAX_THROTTLE.key, "600000");
        guard(1, "enforce");
        assertTrue(passes(request(batch(0, 1, 0))));
        broker.software = "unknown";
        assertFalse(passes(request(batch(0, 2, 0))));
        assertTrue(broker.hasTold);
        broker.version = 8;
        assertFalse(passes(request(batch(0, 3, 0))));
        assertFalse(broker.hasTold);
        assertTrue(broker.refusals.get(1) > 0 && broker.refusals.get(1) < 30_000);
    }
}
