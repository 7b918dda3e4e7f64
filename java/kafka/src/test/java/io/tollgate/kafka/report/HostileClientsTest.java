package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No client can make the counts big or slow. */
class HostileClientsTest {
    private final TopClients clients = new TopClients();
    private final WaitingClients waiting = new WaitingClients();

    private static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** Each has a new IPv6 address, and long texts that take two bytes for each character. */
    private static Client client(int number, int group) throws Exception {
        byte[] address =
                ByteBuffer.allocate(16).putInt(0x20010db8).putInt(number).array();
        String id = Character.toString(0x4e00 + group % 20_000).repeat(200);
        return new Client(InetAddress.getByAddress(address), "CLIENT", id, "a".repeat(200), "1");
    }

    @ParameterizedTest
    @CsvSource({"20000, 1, 1", "1000, 40, 40", "12, 16, 3000"})
    void memory_stays_within_its_limits(int users, int groups, int idsEach) throws Exception {
        long before = liveBytes();
        int number = 0;
        for (long nowMs : new long[] {0, TopClients.MINUTES * 60_000L}) {
            for (int user = 0; user < users; user++) {
                for (int i = 0; i < idsEach; i++) {
                    Client client = client(++number, i % groups);
                    clients.add("user-" + user, number, client, nowMs);
                    waiting.add("user-" + user, client);
                }
            }
        }
        long taken = liveBytes() - before;
        System.out.println(users + " users: " + taken + " bytes");
        assertTrue(taken < TopClients.MOST_BYTES + (2 << 20) + WaitingClients.MOST_BYTES, taken + " bytes");
        assertTrue(clients.dropped() > 0 && waiting.dropped() > 0);
    }

    @ParameterizedTest
    @CsvSource({"30000, 1, 1", "1000, 40, 40", "12, 16, 3000"})
    void so_does_the_memory_for_the_lines_about_the_heap(int users, int groups, int idsEach) throws Exception {
        ClientBytes bytes = new ClientBytes();
        RecentClients recent = new RecentClients();
        List<RecentClients.Handle> handles = new ArrayList<>(users * idsEach);
        long before = liveBytes();
        for (int number = 0; number < users * idsEach; number++) {
            Member client = Member.of(client(number, number % groups));
            handles.add(recent.handleOf(client));
            bytes.add("entries", "user-" + number / idsEach, client, 16, 1_000, 0);
            bytes.add("sensors", "user-" + number / idsEach, client, 3_000, 1_000, 0);
        }
        long taken = liveBytes() - before;
        assertTrue(taken < ClientBytes.MAX_BYTES + RecentClients.CLIENTS * 1_024, taken + " bytes");
        assertNull(recent.use(handles.get(0)));
        assertEquals("", bytes.describe("entries", "user-0", 0));
    }

    /** A pattern that reads all of such an ID, or reads it again from each place, takes minutes. */
    @Test
    void the_longest_texts_cost_little() {
        List<Client> hostile = List.of("a", "b", "1-", "*", "abcdef12-", "\n").stream()
                .map(part -> part.repeat(32_000 / part.length()))
                .map(text -> new Client(InetAddress.getLoopbackAddress(), "CLIENT", text, text, text))
                .toList();
        assertTimeout(Duration.ofSeconds(20), () -> {
            for (int id = 0; id < 30_000; id++) {
                clients.add("eve", id, hostile.get(id % hostile.size()), 0);
            }
        });
        assertTrue(clients.describe("eve", 0).length() < 1_000);
    }
}
