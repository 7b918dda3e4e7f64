package io.tollgate.kafka.admit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.Decision;
import io.tollgate.Tollgate;
import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.clients.NewProducers;
import io.tollgate.kafka.config.Clock;
import io.tollgate.kafka.config.Setting;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Faults;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Beans;
import io.tollgate.kafka.report.Context;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which requests wait, for how long, and how that ends, with a real engine and at times that the
 * test chooses. A token comes each 100 ms, and the longest delay is 350 ms.
 */
class DelayedRequestsTest {
    private static final int BYTES = 100;

    private final Map<String, String> properties = new HashMap<>(Map.of(
            Setting.RATE.key,
            "36000",
            Setting.BURST.key,
            "0",
            Setting.MAX_DELAY.key,
            "350",
            Setting.SOURCE.key,
            "none"));
    private final FakePartitions broker = new FakePartitions();
    private final List<Object> refused = new ArrayList<>();
    private Faults faults;
    private Beans beans;
    private Tollgate engine;
    private ProducerIdQuota quota;
    private HeldConnections held;
    private DelayedRequests delayed;
    private long nextId = 1_000;

    private void open() throws Exception {
        Settings settings = Settings.read(properties);
        engine = settings.engine();
        NewProducers clients = Quotas.clients();
        Context context = Context.of(settings);
        faults = context.faults();
        beans = context.beans();
        Users users = new Users(context, engine, clients);
        quota = Quotas.of(context, engine, users, clients);
        held = new HeldConnections(context, HeldConnectionsTest.limits(100_000, 100_000));
        delayed = new DelayedRequests(context, broker, quota, users, held, (request, throttleMs) -> {
            assertTrue(throttleMs > 0);
            broker.refuse(request, RefusalCode.REQUEST_TIMED_OUT, "", Throttle.NONE);
            refused.add(request);
        });
        spend("alice", 0);
    }

    @AfterEach
    void close() {
        delayed.close();
        beans.close();
        quota.close();
        engine.close();
    }

    private static Client client(int address) {
        try {
            byte[] bytes = {10, 0, 0, (byte) address};
            return new Client(InetAddress.getByAddress(bytes), "CLIENT", "", "", "");
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    /** Takes a token without an address. */
    private void spend(String user, long nowMs) {
        assertTrue(Decision.isAdmitted(engine.track(engine.intern(user, nowMs), nextId++, nowMs)));
    }

    private boolean charges(String user, int address, long nowMs) {
        return quota.charge(user, client(address), nextId++, nowMs) == 0;
    }

    private boolean add(String request, String user, long nowMs) {
        return add(request, user, 0, nowMs);
    }

    private boolean add(String request, String user, int address, long nowMs) {
        return delayed.add(request, user, client(address), nextId++, nowMs);
    }

    /** The requests that pass at that time. */
    private List<Object> passing(long nowMs) {
        delayed.releaseDue(nowMs);
        List<Object> passing = new ArrayList<>();
        broker.resubmitted.drainTo(passing);
        return passing;
    }

    private long throttled(String user) {
        return engine.stats(engine.intern(user, 0), 0).throttled();
    }

    private static Object attribute(String user, String attribute) throws Exception {
        return ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("kafka.server:type=ProducerIds,user=" + user), attribute);
    }

    @Test
    void a_request_passes_when_its_token_comes_and_is_counted_once() throws Exception {
        open();
        assertTrue(add("first", "alice", 10));
        assertEquals(1, delayed.requests());
        assertEquals(BYTES, delayed.bytes());
        assertEquals(List.of(), passing(99));
        assertFalse(delayed.remove("first"), "it still waits");
        assertEquals(List.of("first"), passing(100));
        assertTrue(delayed.remove("first"));
        assertFalse(delayed.remove("first"), "it passes once");
        assertEquals(0, delayed.requests());
        assertEquals(0, delayed.bytes());
        assertEquals(1, delayed.passed());
        assertEquals(1L, attribute("alice", "Delayed"));
        assertEquals(0, throttled("alice"), "it was not refused");
        assertEquals(2, engine.stats(engine.intern("alice", 100), 100).admitted());
    }

    @Test
    void a_request_with_a_token_need_not_wait() throws Exception {
        open();
        assertFalse(add("first", "bob", 0));
        assertEquals(0, delayed.rejected());
        assertEquals(0, throttled("bob"), "nor is it charged here");
    }

    @Test
    void as_many_wait_as_get_a_token_within_the_delay_and_they_pass_in_order() throws Exception {
        open();
        assertTrue(add("first", "alice", 0));
        assertTrue(add("second", "alice", 0));
        assertTrue(add("third", "alice", 0));
        assertFalse(add("fourth", "alice", 0), "its token comes at 400, and 350 is the longest");
        assertEquals(0, delayed.rejected(), "there was room for it");
        assertEquals(List.of("first"), passing(100));
        assertTrue(add("fourth", "alice", 100));
        assertEquals(List.of("second"), passing(200));
        assertEquals(List.of("third"), passing(300));
        assertEquals(List.of("fourth"), passing(400));
        assertEquals(List.of(), refused);
        assertEquals(0, throttled("alice"));
    }

    @Test
    void a_newcomer_gets_no_token_for_which_others_wait() throws Exception {
        open();
        assertTrue(add("first", "alice", 0));
        // The first one's token has come, but the thread has not run yet.
        assertTrue(add("second", "alice", 100));
        assertEquals(List.of("first"), passing(100));
        assertEquals(List.of("second"), passing(200));
    }

    @Test
    void users_do_not_wait_for_each_other() throws Exception {
        open();
        spend("bob", 50);
        assertTrue(add("a", "alice", 60));
        assertTrue(add("b", "bob", 60));
        assertEquals(List.of("a"), passing(100));
        assertEquals(List.of("b"), passing(150));
        assertEquals(1L, attribute("alice", "Delayed"));
        assertEquals(1L, attribute("bob", "Delayed"));
    }

    @Test
    void a_request_whose_token_comes_sooner_does_not_wait_for_an_earlier_one_of_another_user() throws Exception {
        open();
        spend("bob", 50);
        assertTrue(add("b", "bob", 60));
        assertTrue(add("a", "alice", 60));
        assertEquals(List.of("a"), passing(100));
    }

    @Test
    void a_request_that_cannot_be_refused_passes() throws Exception {
        open();
        assertTrue(add("first", "alice", 0));
        engine.setQuota("alice", 1, 0, 0);
        broker.failureToRefuse = new IllegalStateException("on purpose");
        assertEquals(List.of("first"), passing(350));
        assertEquals(1, faults.count());
    }

    @Test
    void more_requests_than_the_setting_allows_are_rejected() throws Exception {
        properties.put(Setting.MAX_DELAYED.key, "2");
        open();
        spend("bob", 0);
        assertTrue(add("a1", "alice", 0));
        assertTrue(add("a2", "alice", 0));
        assertFalse(add("b1", "bob", 0), "the bound is for all users");
        assertEquals(2, delayed.requests());
        assertEquals(1, delayed.rejected());
        assertEquals(List.of("a1"), passing(100));
        spend("bob", 100);
        assertTrue(add("b2", "bob", 100));
    }

    @Test
    void more_bytes_than_the_setting_allows_are_rejected() throws Exception {
        properties.put(Setting.MAX_DELAYED_BYTES.key, Integer.toString(BYTES + BYTES / 2));
        open();
        assertTrue(add("first", "alice", 0));
        assertFalse(add("second", "alice", 0));
        broker.bytes = BYTES / 2;
        assertTrue(add("small", "alice", 0));
        assertEquals(BYTES + BYTES / 2, delayed.bytes());
        assertEquals(1, delayed.rejected());
        passing(100);
        assertEquals(BYTES / 2, delayed.bytes());
        passing(200);
        assertEquals(0, delayed.bytes());
    }

    @Test
    void a_lower_quota_refuses_at_the_end_of_the_delay_and_a_higher_one_passes_sooner() throws Exception {
        open();
        spend("bob", 0);
        assertTrue(add("a", "alice", 10));
        assertTrue(add("b", "bob", 10));
        engine.setQuota("alice", 1, 0, 20);
        engine.setQuota("bob", 3_600_000, 0, 20);
        assertEquals(List.of("b"), passing(100));
        assertEquals(List.of(), passing(359));
        assertEquals(List.of(), refused);
        assertEquals(List.of(), passing(360));
        assertEquals(List.of("a"), refused);
        assertEquals(1, throttled("alice"), "refused, and counted as that, once");
        assertEquals(0, delayed.requests());
        assertEquals(1, delayed.passed());
    }

    @Test
    void a_request_passes_after_the_delay_if_the_thread_was_late_and_there_is_a_token() throws Exception {
        properties.put(Setting.WINDOW.key, "1");
        properties.put(Setting.BURST.key, "1");
        open();
        for (int i = 1; i < 10; i++) {
            spend("alice", 0);
        }
        assertTrue(add("first", "alice", 0));
        assertTrue(add("second", "alice", 0));
        assertEquals(List.of("first", "second"), passing(5_000));
    }

    @Test
    void waiting_requests_pass_after_a_failure() throws Exception {
        open();
        assertTrue(add("first", "alice", 0));
        assertTrue(add("second", "alice", 0));
        engine.close();
        try (Lines lines = new Lines()) {
            assertEquals(List.of("first", "second"), passing(100), "nobody can tell whether they have a token");
            assertTrue(
                    lines.soFar()
                            .get(0)
                            .startsWith(
                                    "Tollgate internal error. If it was in a request, that request passed unchecked"),
                    lines.soFar().toString());
        }
        assertEquals(2, faults.count());
        assertEquals(0, delayed.requests());
    }

    @Test
    void a_request_that_could_not_be_added_is_still_the_callers() throws Exception {
        open();
        engine.close();
        assertThrows(IllegalStateException.class, () -> add("first", "alice", 0));
        assertEquals(List.of(), passing(10_000));
        assertEquals(0, delayed.requests());
    }

    @Test
    void a_client_does_not_wait_for_the_requests_of_another_address() throws Exception {
        properties.put(Setting.SOURCE.key, "address");
        properties.put(Setting.BURST.key, "0.0001");
        open();
        while (charges("alice", 1, 0)) {
            // Takes all that one address can get.
        }
        assertTrue(add("rogue 1", "alice", 1, 0));
        assertTrue(add("rogue 2", "alice", 1, 0));
        assertEquals(List.of(), passing(0));
        assertFalse(add("neighbour", "alice", 2, 0), "there is a token for it, although two requests wait");
        assertTrue(charges("alice", 2, 0));
        assertEquals(List.of("rogue 1", "rogue 2"), passing(350));
    }

    @Test
    void a_user_with_many_addresses_leaves_room_for_other_users() throws Exception {
        properties.put(Setting.SOURCE.key, "address");
        properties.put(Setting.MAX_DELAYED.key, "100");
        open();
        while (charges("bob", 1, 0)) {
            // Takes all that one address can get.
        }
        // One token is kept for clients that brought none.
        assertTrue(charges("alice", 99, 0));
        long added = IntStream.rangeClosed(1, 50)
                .filter(address -> add("one of " + address, "alice", address, 0))
                .count();
        assertEquals(10, added);
        assertTrue(add("bob's", "bob", 1, 0));
        assertEquals(40, delayed.rejected());
    }

    @Test
    void closing_lets_all_pass_at_once_and_adds_none() throws Exception {
        open();
        assertTrue(add("first", "alice", 0));
        assertTrue(add("second", "alice", 0));
        delayed.close();
        assertFalse(add("third", "alice", 0));
        assertEquals(List.of("first", "second"), passing(1));
        assertEquals(0, delayed.requests());
        assertEquals(1, engine.stats(engine.intern("alice", 1), 1).admitted(), "none was charged");
    }

    @Test
    void the_thread_releases_what_is_due_and_ends_after_closing() throws Exception {
        properties.put(Setting.MAX_DELAY.key, "10000");
        open();
        delayed.start();
        long now = Clock.nowMs();
        spend("carol", now);
        assertTrue(add("first", "carol", now));
        assertTrue(add("second", "carol", now));
        assertEquals("first", broker.resubmitted.poll(20, TimeUnit.SECONDS));
        assertEquals("second", broker.resubmitted.poll(20, TimeUnit.SECONDS));
        Thread thread = Thread.getAllStackTraces().keySet().stream()
                .filter(one -> one.getName().equals("tollgate-delayed-requests"))
                .findAny()
                .orElseThrow();
        assertTrue(thread.isDaemon());
        delayed.close();
        thread.join(20_000);
        assertFalse(thread.isAlive());
    }

    @Test
    void the_thread_sleeps_until_a_token_comes() throws Exception {
        properties.put(Setting.MAX_DELAY.key, "10000");
        open();
        long now = Clock.nowMs();
        engine.setQuota("carol", 360, 0, now);
        spend("carol", now);
        assertTrue(add("first", "carol", now + 1));
        Thread thread = new Thread(delayed::run);
        thread.start();
        while (thread.getState() != Thread.State.TIMED_WAITING) {
            assertTrue(broker.resubmitted.isEmpty(), "it has spun for ten seconds");
            Thread.sleep(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"pack", "observe"})
    void no_request_waits_in_a_mode_that_refuses_nobody(String mode) throws Exception {
        properties.put(Setting.MODE.key, mode);
        open();
        assertFalse(add("first", "alice", 0));
    }

    @Test
    void a_request_holds_a_connection_until_it_passes() throws Exception {
        open();
        held.setLimits(HeldConnectionsTest.limits(1, 1));
        assertTrue(add("first", "alice", 10));
        assertFalse(add("second", "alice", 10));
        assertEquals(1, delayed.rejected());
        assertEquals(List.of("first"), passing(100));
        assertTrue(add("third", "alice", 110));
    }
}
