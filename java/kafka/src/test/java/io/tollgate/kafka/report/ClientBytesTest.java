package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.report.RecentClients.Handle;
import org.junit.jupiter.api.Test;

class ClientBytesTest {
    private static final long PERIOD_MS = 1_000;
    private final ClientBytes clients = new ClientBytes();

    private static Member client(String id) {
        return Member.of(FloodsTest.client(1, id));
    }

    private String add(Member client, long bytes, long nowMs) {
        clients.add("entries", "alice", client, bytes, PERIOD_MS, nowMs);
        return clients.describe("entries", "alice", nowMs);
    }

    @Test
    void bytes_of_an_unknown_client_are_not_blamed_on_a_known_one() {
        add(client("billing"), 5_000, 0);
        assertTrue(add(null, 5_000, 0).startsWith("at least 50 % from "));
        assertEquals("no client stands out", add(null, 30_000, 0));
    }

    @Test
    void bytes_count_for_two_periods() {
        add(client("old"), 900, 0);
        assertTrue(add(client("new"), 100, PERIOD_MS).startsWith("90 % from 10.0.0.1 client.id \"old\""));
        assertTrue(add(client("new"), 100, 2 * PERIOD_MS).startsWith("100 % from 10.0.0.1 client.id \"new\""));
        assertEquals("", clients.describe("entries", "alice", 4 * PERIOD_MS));
    }

    @Test
    void a_client_keeps_its_name_while_it_adds_state() {
        RecentClients recent = new RecentClients();
        Handle active = recent.handleOf(client("active"));
        Handle idle = recent.handleOf(client("idle"));
        for (int i = 0; i < 2 * RecentClients.CLIENTS; i++) {
            recent.handleOf(client("producer-" + i));
            assertEquals("active", recent.use(active).id());
        }
        assertNull(recent.use(idle));
    }
}
