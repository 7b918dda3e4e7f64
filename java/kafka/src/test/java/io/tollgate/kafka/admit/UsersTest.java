package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Principal;
import io.tollgate.Tollgate;
import io.tollgate.TollgateConfig;
import io.tollgate.TollgateStats;
import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import io.tollgate.kafka.report.Contexts;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.apache.kafka.common.utils.internals.Sanitizer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UsersTest {
    private static final int WINDOW_MS = 60_000;
    private static final int MOST = 50;
    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    private final Context context = Contexts.with(Setting.MAX_USERS, MOST);
    private final Beans beans = context.beans();
    private final Tollgate engine = Tollgate.create(
            TollgateConfig.builder().windowMs(WINDOW_MS).maxPrincipals(MOST).build());
    private final Users users = new Users(context, engine, Quotas.clients());
    private final ProducerIdQuota quota = Quotas.of(context, engine, users, Quotas.clients());

    @AfterEach
    void close() {
        beans.close();
        quota.close();
        engine.close();
        assertEquals(0, context.faults().count());
    }

    @Test
    void users_are_bounded_and_further_ones_are_not_kept() {
        quota.remember("user-0", 1, 0);
        Principal first = users.kept("user-0");
        for (int i = 0; i < 10 * MOST; i++) {
            quota.remember("user-" + i, 1, 0);
        }
        assertEquals(MOST, users.size());
        assertSame(first, users.principal("user-0", 0));
        assertNull(users.kept("user-" + MOST));
        assertNull(users.kept("user-" + (MOST + 1)));
    }

    @Test
    void a_name_with_an_unpaired_surrogate_has_a_quota_too() {
        quota.remember("a\ud800", 1, 0);
        assertTrue(quota.isKnown("a\ud800", 1, 0));
        assertEquals(1, engine.principals().length);
    }

    @Test
    void the_log_names_the_first_user_without_room_and_no_other() {
        try (Lines lines = new Lines()) {
            for (int i = 0; i < MOST + 3; i++) {
                quota.remember("user-" + i, 1, 0);
            }
            assertEquals(
                    List.of("Tollgate has no room for user user-" + MOST),
                    lines.soFar().stream().map(line -> line.split(",")[0]).toList());
        }
    }

    @Test
    void a_dropped_user_leaves_the_map_and_jmx_and_its_room_to_others() throws Exception {
        for (int i = 0; i < MOST; i++) {
            quota.remember("user-" + i, 1, 0);
        }
        ObjectName bean = new ObjectName("kafka.server:type=ProducerIds,user=user-0");
        assertTrue(server.isRegistered(bean));
        engine.sweep(10 * WINDOW_MS);
        users.sweep();
        assertEquals(0, users.size());
        assertFalse(server.isRegistered(bean));
        quota.remember("another", 1, 10 * WINDOW_MS);
        assertNotNull(users.kept("another"));
    }

    @Test
    void a_users_bean_reads_the_engine() throws Exception {
        // The bean reads at the present time, by which time 0 may have left the window.
        long nowMs = Clock.nowMs();
        Principal alice = users.principal("alice", nowMs);
        users.keep("alice", alice);
        ObjectName bean = new ObjectName("kafka.server:type=ProducerIds,user=alice");
        assertEquals(0L, server.getAttribute(bean, "Admitted"));
        engine.track(alice, 1, nowMs);
        engine.track(alice, 2, nowMs);
        engine.track(alice, 2, nowMs);
        users.countDelayed("alice");
        assertEquals(2L, server.getAttribute(bean, "Admitted"));
        assertEquals(1L, server.getAttribute(bean, "Known"));
        assertEquals(2L, server.getAttribute(bean, "LivePids"));
        assertEquals(1L, server.getAttribute(bean, "Delayed"));
        assertEquals(15, server.getMBeanInfo(bean).getAttributes().length);
    }

    /** There may be ten thousand beans, and each is read every few seconds. */
    @Test
    void one_call_reads_one_snapshot_and_beans_share_their_description() throws Exception {
        AtomicLong readings = new AtomicLong();
        for (String user : List.of("ann", "ben")) {
            beans.add(
                    user,
                    () -> {
                        long n = readings.incrementAndGet();
                        return new TollgateStats(n, n, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
                    },
                    () -> 0,
                    () -> "");
        }
        assertEquals(0, readings.get(), "nobody has looked");
        ObjectName bean = new ObjectName("kafka.server:type=ProducerIds,user=ann");
        String[] names = Stream.of(server.getMBeanInfo(bean).getAttributes())
                .map(MBeanAttributeInfo::getName)
                .toArray(String[]::new);
        assertEquals(15, server.getAttributes(bean, names).size());
        assertEquals(1, readings.get());
        assertSame(
                server.getMBeanInfo(bean),
                server.getMBeanInfo(new ObjectName("kafka.server:type=ProducerIds,user=ben")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alice",
                "CN=alice,OU=a b",
                "a*b?c",
                "quote\"d",
                "new\nline",
                "",
                "späte",
                "a:b=c",
                "tab\tbed",
                "50%"
            })
    void names_are_quoted_as_kafka_quotes_them(String user) throws Exception {
        String name = "kafka.server:type=ProducerIds,user=" + Sanitizer.jmxSanitize(user);
        quota.remember(user, 1, 0);
        assertTrue(server.isRegistered(new ObjectName(name)));
    }
}
