package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.config.ClientQuotas.Users;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import java.lang.management.ManagementFactory;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Quotas for client IDs. All clients have one address, and no further token comes in time. */
class ClientQuotasTest extends ProduceRig {
    private static final int BROKERS_RATE = 50;
    private static final Users ALICE = Users.named("alice");
    private static final MBeanServer JMX = ManagementFactory.getPlatformMBeanServer();

    private final SteppedJvm jvm = new SteppedJvm();
    private final Lines lines = new Lines();
    private long lastId;

    private void start(String mode) throws Exception {
        guard(BROKERS_RATE, mode, jvm);
    }

    @AfterEach
    void hasNoFault() throws Exception {
        lines.close();
        assertEquals(0, total("Faults"), lines.soFar()::toString);
    }

    private boolean passes(String user, String clientId, long producerId) {
        broker.clientId = clientId;
        return passes(new Request(user, List.of(batch(0, producerId, 0))));
    }

    /** Returns how many of 200 new producers pass. */
    private int admitted(String user, IntFunction<String> clientId) {
        int passed = 0;
        for (int i = 0; i < 200; i++) {
            passed += passes(user, clientId.apply(i), ++lastId) ? 1 : 0;
        }
        return passed;
    }

    private int admitted(String user, String clientId) {
        return admitted(user, i -> clientId);
    }

    @Test
    void one_quota_holds_all_numbered_producers_and_costs_the_users_other_clients_nothing() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(ALICE, "checkout-*", 5.0);
        assertEquals(5, admitted("alice", i -> "checkout-" + i));
        assertEquals(BROKERS_RATE, admitted("alice", "billing"));
        assertEquals(BROKERS_RATE, admitted("bob", "checkout-1"));
        assertEquals(5 + 2 * BROKERS_RATE, total("Admitted"));
        assertEquals(195L, JMX.getAttribute(bean("client.id checkout-* of user alice"), "Throttled"));
        String line = lineWith("Tollgate throttled client.id checkout-* of user alice (1 request)");
        assertTrue(line.contains("its quota of 5 ") && line.endsWith("for as long as the client leaks"), line);
    }

    @Test
    void the_first_quota_in_kafkas_order_applies() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(Users.ALL, "app", 3.0);
        assertEquals(3, admitted("a", "app"));
        assertEquals(0, admitted("b", "app"), "all users share it");
        liveQuotas.setDefault(4.0);
        assertEquals(4, admitted("c", "app"));
        lineWith("Tollgate ignores producer_ids_rate of client IDs without a user");
        liveQuotas.setOfClient(Users.EACH, "app", 5.0);
        assertEquals(List.of(5, 5), List.of(admitted("d", "app"), admitted("e", "app")));
        liveQuotas.set("f", 6.0);
        assertEquals(6, admitted("f", "app"));
        liveQuotas.setOfClient(Users.named("f"), "a*", 7.0);
        assertEquals(7, admitted("f", "app"));
        liveQuotas.setOfClient(Users.named("f"), "ap*", 8.0);
        assertEquals(8, admitted("f", "app"));
        liveQuotas.setOfClient(Users.named("f"), "app", 9.0);
        assertEquals(9, admitted("f", "app"));
    }

    @Test
    void another_application_that_a_wildcard_matches_does_not_wait_behind_the_leak() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(ALICE, "checkout-*", 100.0);
        assertEquals(100, admitted("alice", i -> "checkout-" + i));
        assertTrue(passes("alice", "checkout-admin", ++lastId));
        assertFalse(passes("alice", "checkout-7", ++lastId));
    }

    @Test
    void invented_ids_get_no_bucket_of_their_own() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(ALICE, "checkout-*", 10.0);
        IntFunction<String> letters = i -> "aeiou".charAt(i % 5) + "a".repeat(i / 5);
        int underTheName = admitted("alice", i -> "checkout-" + letters.apply(i));
        assertTrue(underTheName <= 2 * 10, "more than two bursts: " + underTheName);
        assertEquals(BROKERS_RATE, admitted("alice", letters));
        assertEquals(
                2,
                JMX.queryNames(new ObjectName("kafka.server:type=ProducerIds,user=*"), null)
                        .size());
    }

    @Test
    void a_producer_that_has_paid_stays_known_whatever_its_client_id_and_its_quota() throws Exception {
        start("enforce");
        assertTrue(passes("alice", "app", ++lastId));
        liveQuotas.setOfClient(ALICE, "app", 1.0);
        assertEquals(1, admitted("alice", "app"));
        assertEquals(BROKERS_RATE - 1, admitted("alice", "other"));
        // Otherwise the partition would vouch for them.
        broker.state.clear();
        assertTrue(passes("alice", "app", 1));
        assertTrue(passes("alice", "other", 2));
    }

    @Test
    void a_removed_quota_ends_at_once_and_loses_its_bean() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(ALICE, "app", 1.0);
        assertEquals(1, admitted("alice", "app"));
        liveQuotas.setOfClient(ALICE, "app", null);
        assertEquals(BROKERS_RATE, admitted("alice", "app"));
        jvm.advance(5_000);
        assertFalse(JMX.isRegistered(bean("client.id app of user alice")));
    }

    @Test
    void without_room_a_client_pays_from_its_users_quota_until_idle_buckets_go() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(Users.EACH, "app", 2.0);
        for (int user = 0; user < ClientBuckets.MAX_BUCKETS; user++) {
            assertTrue(passes("user-" + user, "app", ++lastId));
        }
        assertEquals(BROKERS_RATE, admitted("alice", "app"));
        lineWith("Tollgate cannot apply producer_ids_rate of client.id app of user alice");
        jvm.advance(3_610_000);
        assertEquals(2, admitted("bob", "app"));
    }

    @Test
    void the_quota_of_a_named_user_always_has_room() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(Users.EACH, "app", 2.0);
        for (int user = 0; user < 2.5 * ClientBuckets.MAX_BUCKETS; user++) {
            liveQuotas.setOfClient(Users.named("user-" + user), "job", 2.0);
            assertTrue(passes("user-" + user, "app", ++lastId) && passes("user-" + user, "job", ++lastId));
        }
        liveQuotas.setOfClient(ALICE, "checkout", 5.0);
        assertEquals(5, admitted("alice", "checkout"));
        assertEquals(5 * ClientBuckets.MAX_BUCKETS + 5, total("Admitted"));
    }

    @Test
    void no_line_offers_a_higher_quota_to_a_user_whose_client_leaks() throws Exception {
        start("enforce");
        for (int i = 0; i < 6; i++) {
            admitted("alice", "checkout");
        }
        assertTrue(lineWith("Tollgate sees a flood").endsWith("Keep that quota until the client is fixed"));
        int before = lines.soFar().size();
        jvm.advance(70_000);
        liveQuotas.set("alice", 60.0);
        assertTrue(lines.soFar().get(before).contains("Keep this quota, because a client leaks"));
        assertTrue(
                lines.soFar().stream().skip(before).noneMatch(line -> line.contains("raise")), lines.soFar()::toString);
    }

    @Test
    void each_leak_has_a_bean_for_as_long_as_it_is_named() throws Exception {
        start("pack");
        for (int i = 0; i < 6; i++) {
            admitted("alice", "checkout");
            admitted("bob", "billing");
        }
        jvm.advance(5_000);
        ObjectName leaks = new ObjectName("kafka.server:type=ProducerIds,leak=*");
        Set<Object> sources = new HashSet<>();
        for (ObjectName leak : JMX.queryNames(leaks, null)) {
            sources.add(JMX.getAttribute(leak, "Source"));
        }
        assertEquals(Set.of("alice\tcheckout\tt", "bob\tbilling\tt"), sources);
        jvm.advance(16 * 60_000);
        assertEquals(Set.of(), JMX.queryNames(leaks, null));
    }

    @Test
    void a_transactional_producer_still_waits_only_briefly() throws Exception {
        start("enforce");
        liveQuotas.setOfClient(ALICE, "sink", 1.0);
        broker.isTransactional = true;
        assertTrue(passes("alice", "sink", 1));
        assertFalse(passes("alice", "sink", 2));
        jvm.advance(TransactionalWaits.longestMs(TransactionalWaits.UNKNOWN_TIMEOUT_MS));
        assertTrue(passes("alice", "sink", 2));
        lineWith("Tollgate lets a transaction pass over the quota of client.id sink of user alice");
    }

    @Test
    void a_flood_of_transactional_producers_gets_its_warning_without_a_command() throws Exception {
        start("enforce");
        guard.change(Settings.DEFAULTS);
        broker.isTransactional = true;
        // A flood has 1,000 new IDs, and a false positive of the filter does not count.
        for (int i = 0; i < 6; i++) {
            assertEquals(200, admitted("alice", "sink"));
        }
        assertTrue(lineWith("Tollgate sees a flood").endsWith("transactional producers. Stop the application instead"));
    }

    @Test
    void mode_pack_only_counts() throws Exception {
        start("pack");
        liveQuotas.setOfClient(ALICE, "app", 5.0);
        assertEquals(200, admitted("alice", "app"));
        assertEquals(195, total("Throttled"));
        lineWith("Tollgate in mode pack would have throttled client.id app of user alice");
    }

    private String lineWith(String beginning) {
        return lines.soFar().stream()
                .filter(line -> line.startsWith(beginning))
                .findFirst()
                .orElseThrow(() -> new AssertionError(beginning + " is not in " + lines.soFar()));
    }

    private static ObjectName bean(String name) throws Exception {
        return new ObjectName(
                "kafka.server:type=ProducerIds,user=" + (name.contains("*") ? ObjectName.quote(name) : name));
    }
}
