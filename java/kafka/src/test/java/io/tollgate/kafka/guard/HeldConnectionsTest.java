package io.tollgate.kafka.guard;

import static io.tollgate.kafka.guard.QuotaRig.client;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Throttle;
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

    private static HeldConnections held(long total, long perAddress) throws Exception {
        return new HeldConnections(Context.of(Settings.read(Map.of())), new ConnectionLimits(total, perAddress));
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
    void the_scarcest_resource_sets_the_limit() {
        assertEquals(3_932, total(100_000, Map.of()));
        assertEquals(200, total(800, Map.of()));
        assertEquals(250, total(100_000, Map.of("max.connections", " 1000 ")));
        assertEquals(25, total(100_000, Map.of("max.connections", 1_000, "listener.name.tls.max.connections", "100")));
        assertEquals(3_932, total(100_000, Map.of("listener.name.old.max.connections", "0", "max.connections", "x")));
        assertEquals(
                new ConnectionLimits(3_932, 10),
                ConnectionLimits.of(HEAP, 100_000, Map.of("max.connections.per.ip", "40")));
    }

    private static long total(long descriptors, Map<String, ?> properties) {
        return ConnectionLimits.of(HEAP, descriptors, properties).total();
    }
}
