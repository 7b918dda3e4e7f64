package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.admit.FakePartitions.Request;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Lines;
import java.lang.management.ManagementFactory;
import java.util.List;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the guard's periodic tasks clean up, renew and log, in simulated time. */
class GuardUpkeepTest extends ProduceRig {
    private static final long MINUTE = 60_000;

    private final SteppedJvm jvm = new SteppedJvm();
    private final Lines lines = new Lines();
    private long nextId = 1;

    @AfterEach
    void closeLines() {
        lines.close();
    }

    private boolean newProducerPasses(String user) {
        return passes(new Request(user, List.of(batch(0, nextId++, 0))));
    }

    private void refuseOne(String user) {
        for (int tries = 0; newProducerPasses(user); tries++) {
            assertTrue(tries < 10, user + " passes its quota");
        }
    }

    private long linesWith(String text) {
        return lines.soFar().stream().filter(line -> line.contains(text)).count();
    }

    @Test
    void transactional_producers_that_never_came_back_do_not_end_the_quota_of_their_address() throws Exception {
        guard(1, "enforce", jvm);
        broker.isTransactional = true;
        refuseOne("alice");
        for (int i = 0; i < TransactionalWaits.MAX_OF_SENDER; i++) {
            newProducerPasses("alice");
        }
        assertTrue(newProducerPasses("alice"), "there is no room to wait");
        jvm.advance(2 * MINUTE);
        assertFalse(newProducerPasses("alice"));
    }

    @Test
    void users_that_no_longer_wait_leave_their_turns_to_others() throws Exception {
        broker.properties.put(Setting.BURST.key, "0");
        guard(3_600, "enforce", jvm);
        for (int user = 0; user < Turns.USERS; user++) {
            refuseOne("user-" + user);
        }
        jvm.advance(MINUTE);
        refuseOne("alice");
        assertEquals(0, total("WaitersWithoutTurn"));
    }

    @Test
    void a_refused_batch_that_never_came_back_costs_its_producer_no_lock_later() throws Exception {
        guard(1, "enforce", jvm);
        assertTrue(passes(request(batch(0, 1, 0))));
        assertFalse(passes(request(batch(0, 2, 0))));
        broker.append(request(batch(1, 2, 0)));
        assertTrue(passes(request(batch(1, 2, 1))));
        jvm.advance(2 * MINUTE);
        broker.locksTaken = 0;
        assertTrue(passes(request(batch(1, 2, 2))));
        assertEquals(0, broker.locksTaken);
    }

    @Test
    void an_idle_user_leaves_jmx() throws Exception {
        broker.properties.put(Setting.WINDOW.key, "10");
        guard(3_600, "enforce", jvm);
        assertTrue(newProducerPasses("alice"));
        ObjectName bean = new ObjectName(guard.jmxName() + ",user=alice");
        assertTrue(ManagementFactory.getPlatformMBeanServer().isRegistered(bean));
        jvm.advance(MINUTE);
        assertFalse(ManagementFactory.getPlatformMBeanServer().isRegistered(bean));
    }

    @Test
    void later_refusals_are_logged_after_a_minute() throws Exception {
        guard(1, "enforce", jvm);
        for (int i = 0; i < 3; i++) {
            refuseOne("alice");
        }
        jvm.advance(2 * MINUTE);
        assertEquals(1, linesWith("Tollgate throttled user alice (2 requests"));
    }

    @Test
    void the_limit_on_held_connections_follows_a_dynamic_config_within_ten_seconds() throws Exception {
        guard(1, "enforce", jvm);
        broker.properties.put("max.connections", "400");
        jvm.advance(10_000);
        assertEquals(100, total("MaxHeldConnections"));
    }

    @Test
    void held_connections_do_not_lower_their_own_limit() throws Exception {
        jvm.freeDescriptors = 800;
        guard(1, "enforce", jvm);
        for (int i = 0; i < 40; i++) {
            refuseOne("alice");
        }
        jvm.freeDescriptors -= 40;
        jvm.advance(10_000);
        assertEquals(40, total("HeldConnections"));
        assertEquals(200, total("MaxHeldConnections"));
    }

    @Test
    void a_quota_that_had_no_memory_applies_once_idle_users_have_left() throws Exception {
        broker.properties.put(Setting.MAX_USERS.key, "1000");
        broker.properties.put(Setting.MAX_MEMORY.key, "1048576");
        broker.properties.put(Setting.WINDOW.key, "10");
        guard(3_600, "enforce", jvm);
        for (int user = 0; total("OverflowPrincipals") == 0; user++) {
            newProducerPasses("user-" + user);
        }
        liveQuotas.set("long name ".repeat(1_000), 5.0);
        assertEquals(1, total("RefusedQuotas"));
        for (int minute = 0; minute < 10 && total("RefusedQuotas") > 0; minute++) {
            jvm.advance(MINUTE);
        }
        assertEquals(1, total("OwnQuotas"));
    }
}
