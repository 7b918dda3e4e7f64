package io.tollgate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import io.tollgate.kafka.config.Account;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No client can make the counts big or slow. */
class HostileClientsTest extends ClientsRig {
    private final WaitingClients waiting = new WaitingClients();

    private static long liveBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** Each has a new IPv6 address, and long texts that take two bytes for each character. */
    private static Client hostile(long number, int group) throws Exception {
        byte[] address =
                ByteBuffer.allocate(16).putInt(0x20010db8).putLong(number).array();
        String id = Character.toString(0x4e00 + group % 20_000).repeat(300) + "1";
        return new Client(InetAddress.getByAddress(address), "CLIENT", id, "a".repeat(200), "1");
    }

    @ParameterizedTest
    @CsvSource({"20000, 1, 1", "500, 40, 40", "12, 16, 1000"})
    void memory_stays_within_its_limits(int users, int groups, int idsEach) throws Exception {
        long before = liveBytes();
        for (int round = 0; round < 2; round++) {
            for (int user = 0; user < users; user++) {
                for (int i = 0; i < idsEach; i++) {
                    Client client = hostile(nextId, i % groups);
                    bring("user-" + user, 1, any -> client);
                    waiting.add(Account.ofUser("user-" + user), client);
                }
            }
            forMinutes(3, () -> {});
        }
        long taken = liveBytes() - before;
        assertTrue(taken < Applications.MAX_BYTES + WaitingClients.MAX_BYTES, taken + " bytes");
        assertTrue(producers.evicted() > 0 && (users < 100 || waiting.evicted() > 0));
    }

    /** A pattern that reads all of such an ID, or reads it again from each place, takes minutes. */
    @Test
    void the_longest_texts_cost_little() {
        List<Client> hostile = Stream.of("a", "b", "1-", "*", "abcdef12-", "\n")
                .map(part -> part.repeat(32_000 / part.length()))
                .map(text -> new Client(InetAddress.getLoopbackAddress(), "CLIENT", text, text, text))
                .toList();
        assertTimeout(Duration.ofSeconds(20), () -> bring(10_000, i -> hostile.get(i % hostile.size())));
        assertTrue(producers.describe(ALICE, nowMs).length() < 2_000);
    }
}
