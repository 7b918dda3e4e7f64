package io.tollgate.kafka.admit;

import static io.tollgate.kafka.admit.QuotaRig.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.broker.Throttle;
import io.tollgate.kafka.config.KafkaLimits.Connections;
import io.tollgate.kafka.config.Settings;
import io.tollgate.kafka.log.Lines;
import io.tollgate.kafka.report.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HeldConnectionsTest {
    private static final int WAIT_MS = 30_000;
    private static final long HEAP = 6L << 30;

    private final Lines lines = new Lines();

    @AfterEach
    void close() {
        lines.close();
    }

    /** Kafka's own limits are four times as high. */
    static ConnectionLimits limits(long total, long perAddress) {
        return new ConnectionLimits(total, new Connections(4 * total, Map.of(), 4 * perAddress, Map.of()), Map.of());
    }

    private static HeldConnections held(long total, long perAddress) throws Exception {
        return held(limits(total, perAddress));
    }

    private static HeldConnections held(ConnectionLimits limits) throws Exception {
        return new HeldConnections(Context.of(Settings.read(Map.of())), limits);
    }

    private static Client clientOf(String listener, int host) throws Exception {
        return new Client(client(host).address(), listener, "app", Client.UNKNOWN, Client.UNKNOWN);
    }

    @Test
    void drawn_refusals_never_mute_more_connections_than_the_limits() throws Exception {
        record Muted(int host, long endMs) {}
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            int total = random.nextInt(100);
            int perAddress = random.nextInt(100);
            int hosts = 1 + random.nextInt(20);
            HeldConnections held = held(total, perAddress);
            List<Muted> muted = new ArrayList<>();
            long shortened = 0;
            for (long ms = 0; ms < 10_000; ms += random.nextInt(10)) {
                long nowMs = ms;
                int host = 1 + random.nextInt(hosts);
                int waitMs = random.nextInt(3_000);
                Throttle throttle = held.throttle("user" + random.nextInt(3), client(host), waitMs, true, nowMs);
                muted.add(new Muted(host, nowMs + throttle.mutedMs()));
                muted.removeIf(one -> one.endMs <= nowMs);
                shortened += throttle.mutedMs() < waitMs ? 1 : 0;

                assertEquals(waitMs, throttle.toldMs(), "seed " + seed);
                assertEquals(muted.size(), held.count(nowMs), "seed " + seed);
                assertTrue(muted.size() <= total, "seed " + seed);
                assertTrue(muted.stream().filter(one -> one.host == host).count() <= perAddress, "seed " + seed);
            }
            assertEquals(shortened, held.shortened(), "seed " + seed);
        }
    }

    @Test
    void a_flood_leaves_full_waits_to_other_addresses_and_users() throws Exception {
        HeldConnections held = held(80, 1_000);
        for (int i = 0; i < 1_000; i++) {
            held.throttle("flood", client(1), WAIT_MS, true, 0);
        }
        assertEquals(
                WAIT_MS, held.throttle("flood", client(2), WAIT_MS, true, 0).mutedMs());
        for (int i = 0; i < 1_000; i++) {
            held.throttle("flood", client(1 + i % 200), WAIT_MS, true, 0);
        }
        assertEquals(
                WAIT_MS, held.throttle("other", client(1), WAIT_MS, true, 0).mutedMs());
    }

    @Test
    void beyond_its_full_waits_a_client_is_muted_briefly_and_the_log_says_so_once() throws Exception {
        HeldConnections held = held(80, 1_000);
        for (int i = 0; i < 1_000; i++) {
            held.throttle("flood", client(1), WAIT_MS, false, 0);
        }
        assertEquals(new Throttle(0, 250), held.throttle("flood", client(1), WAIT_MS, false, 1_000));
        assertEquals(new Throttle(0, WAIT_MS), held.throttle("flood", client(1), WAIT_MS, false, WAIT_MS));
        assertEquals(
                List.of("Tollgate shortens throttling"),
                lines.soFar().stream().map(line -> line.split(":")[0]).toList());
    }

    @Test
    void a_full_wait_gets_no_warning() throws Exception {
        assertEquals(new Throttle(WAIT_MS, WAIT_MS), held(80, 80).throttle("alice", client(1), WAIT_MS, true, 0));
        assertEquals(List.of(), lines.soFar());
    }

    @Test
    void all_listeners_share_one_limit() throws Exception {
        HeldConnections held = held(80, 1_000);
        for (int i = 0; i < 1_000; i++) {
            held.throttle("user-" + i, clientOf("LISTENER_" + i % 3, 1), WAIT_MS, true, 0);
        }
        assertEquals(80, held.count(0));
    }

    @Test
    void the_scarcest_resource_sets_the_limit() {
        assertEquals(3_932, total(100_000, Map.of()));
        assertEquals(200, total(800, Map.of()));
        assertEquals(250, total(100_000, Map.of("max.connections", " 1000 ")));
        assertEquals(3_932, total(100_000, Map.of("max.connections", "x")));
    }

    private static long total(long descriptors, Map<String, ?> properties) {
        return ConnectionLimits.NONE.renewed(HEAP, descriptors, properties).total();
    }

    /** @return how many of 1,000 refused connections are muted, each of another user */
    private static long muted(Map<String, ?> properties, String listener, int host) throws Exception {
        HeldConnections held = held(ConnectionLimits.NONE.renewed(HEAP, 100_000, properties));
        Client client = clientOf(listener, host);
        for (int i = 0; i < 1_000; i++) {
            held.throttle("user-" + i, client, WAIT_MS, true, 0);
        }
        return held.count(0);
    }

    @Test
    void the_limit_of_a_listener_holds_only_for_its_own_clients() throws Exception {
        Map<String, ?> properties = Map.of(
                "listener.name.inner.max.connections", "20",
                "listener.name.old.max.connections", "0",
                "listener.name.LOUD.max.connections", "20");
        assertEquals(5, muted(properties, "INNER", 1));
        for (String listener : List.of("CLIENT", "OLD", "LOUD")) {
            assertEquals(1_000, muted(properties, listener, 1), listener);
        }
    }

    @Test
    void an_override_replaces_the_limit_of_its_address() throws Exception {
        Map<String, ?> properties = Map.of(
                "max.connections.per.ip", "40",
                "max.connections.per.ip.overrides", "127.0.0.2:400 , ::1:4,127.0.0.3: 8");
        assertEquals(10, muted(properties, "CLIENT", 1));
        assertEquals(100, muted(properties, "CLIENT", 2));
        assertEquals(2, muted(properties, "CLIENT", 3));
    }

    @Test
    void one_host_that_does_not_resolve_keeps_all_old_overrides() throws Exception {
        String key = "max.connections.per.ip.overrides";
        ConnectionLimits old = ConnectionLimits.NONE.renewed(HEAP, 100_000, Map.of(key, "127.0.0.2:8"));
        // Java rejects this host without asking a name server.
        ConnectionLimits kept = old.renewed(HEAP, 100_000, Map.of(key, "127.0.0.2:400,127.0.0.3:4,[:::]:4"));
        assertEquals(old.byAddress(), kept.byAddress());

        ConnectionLimits corrected = kept.renewed(HEAP, 100_000, Map.of(key, "127.0.0.2:400"));
        assertEquals(100, corrected.ofAddress(client(2)));
    }

    @Test
    void any_text_gives_limits() {
        String[] pieces = {"listener.name.", "max.connections", ".", ":", ",", " ", "7", "-1", "99999999999999999999"};
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            StringBuilder drawn = new StringBuilder();
            random.ints(random.nextInt(6), 0, pieces.length).forEach(piece -> drawn.append(pieces[piece]));
            String text = drawn.toString();
            Connections read =
                    Connections.read(Map.of(text + ".max.connections", text, "max.connections.per.ip.overrides", text));
            assertTrue(
                    read.ofListener(text) > 0 && read.byHost().values().stream().allMatch(it -> it > 0),
                    "seed " + seed);
        }
    }
}
