package io.tollgate.kafka.report;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.broker.Client;
import java.net.InetAddress;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopClientsTest {
    private static final long MINUTE = 60_000;
    private final TopClients clients = new TopClients();
    private long nextId;
    private long floods;

    private void bring(int producerIds, String address, String id, long nowMs) throws Exception {
        Client client = new Client(InetAddress.getByName(address), "CLIENT", id, "apache-kafka-java", "4.4.0");
        for (int i = 0; i < producerIds; i++) {
            floods += clients.add("alice", nextId++, client, nowMs) ? 1 : 0;
        }
    }

    /** Another application for each number. */
    private static String name(int number) {
        return "app" + (char) ('a' + number % 26) + (char) ('a' + number / 26 % 26) + (char) ('a' + number / 676);
    }

    @Test
    void clients_whose_ids_differ_only_in_a_number_count_as_one() throws Exception {
        for (int i = 1; i <= 70; i++) {
            bring(1, "10.0.0.7", "producer-" + i, 0);
        }
        bring(20, "10.0.0.8", "billing-2", 0);
        bring(10, "2001:db8::1", "audit", 0);
        assertEquals(
                "100 new producer IDs in 5 min: 70 % from 10.0.0.7 client.id \"producer-*\" (apache-kafka-java 4.4.0)"
                        + " such as \"producer-69\","
                        + " 20 % from 10.0.0.8 client.id \"billing-2\" (apache-kafka-java 4.4.0),"
                        + " 10 % from 2001:db8:0:0:0:0:0:1 client.id \"audit\" (apache-kafka-java 4.4.0)",
                clients.describe("alice", 5 * MINUTE));
        assertEquals("", clients.describe("bob", 0));
    }

    @Test
    void a_producer_id_that_is_tried_again_counts_once() throws Exception {
        Client client = new Client(InetAddress.getByName("10.0.0.7"), "CLIENT", "producer-1", "unknown", "unknown");
        for (int tried = 0; tried < 10 * 50; tried++) {
            clients.addRefused("alice", tried % 50, client, 0);
        }
        bring(50, "10.0.0.7", "producer-1", 0);
        assertTrue(clients.describe("alice", 0).startsWith("50 new producer IDs in 1 min: 100 % from 10.0.0.7"));
    }

    @Test
    void producer_ids_are_forgotten_after_an_hour() throws Exception {
        bring(10, "10.0.0.7", "old", 0);
        bring(1, "10.0.0.7", "new", 40 * MINUTE);
        assertTrue(clients.describe("alice", 40 * MINUTE)
                .startsWith("11 new producer IDs in 40 min: 91 % from 10.0.0.7 client.id \"old\""));
        assertTrue(clients.describe("alice", 70 * MINUTE)
                .startsWith("1 new producer IDs in 30 min: 100 % from 10.0.0.7 client.id \"new\""));
        assertEquals("", clients.describe("alice", 200 * MINUTE));
        bring(1, "10.0.0.7", "much later", 2_000 * MINUTE);
        assertTrue(clients.describe("alice", 2_000 * MINUTE).startsWith("1 new producer IDs in 1 min: 100 %"));
    }

    @Test
    void a_client_id_is_cut_and_cannot_end_its_quotes() throws Exception {
        bring(1, "10.0.0.7", "\" (x), 99 % from 10.0.0.8 \\" + "x".repeat(1_000), 0);
        String said = clients.describe("alice", 0);
        assertTrue(said.contains("client.id \"\\\" (x), 99 % from 10.0.0.8 \\\\xxx"), said);
        assertTrue(said.endsWith("x…\" (apache-kafka-java 4.4.0)"), said);
        assertTrue(said.length() < 200, said);
    }

    @Test
    void a_library_that_sends_no_name_is_left_out() throws Exception {
        clients.add(
                "alice", 1, new Client(InetAddress.getByName("10.0.0.7"), "CLIENT", "raw", "unknown", "unknown"), 0);
        assertEquals(
                "1 new producer IDs in 1 min: 100 % from 10.0.0.7 client.id \"raw\"", clients.describe("alice", 0));
    }

    @Test
    void the_heaviest_client_stays_listed_beside_a_thousand_light_ones() throws Exception {
        bring(500, "10.0.0.7", "rogue", 0);
        for (int i = 0; i < 1_000; i++) {
            bring(1, "10.1." + i / 250 + "." + i % 250, name(i), 0);
        }
        assertTrue(clients.describe("alice", 0)
                .startsWith("1500 new producer IDs in 1 min: 33 % from 10.0.0.7 client.id \"rogue\""));
    }

    /**
     * 50 applications with 40 producers each, which are all deployed anew every two hours, twice in
     * a row. Five jobs of each start a producer every minute.
     */
    @Test
    void a_day_with_many_deployments_and_short_jobs_is_no_flood() throws Exception {
        for (int minute = 0; minute < 24 * 60; minute++) {
            for (int host = 0; host < 50; host++) {
                bring(minute % 120 == 0 || minute % 120 == 15 ? 45 : 5, "10.0.0." + host, name(host), minute * MINUTE);
            }
        }
        assertEquals(0, floods);
        // A day later, one of them starts a producer for each request, once a second.
        for (int second = 0; second < 3_600; second++) {
            bring(1, "10.0.0.7", "shop", 2_880 * MINUTE + second * 1_000L);
        }
        assertEquals(2, floods, "one in each half hour");
    }

    @ParameterizedTest
    @CsvSource({
        "store-%s-StreamThread-1-producer, store-*-StreamThread-*-producer",
        "%.8s-feed, *-feed",
        "a-service-with-a-name-that-is-too-long-for-it-%s, a-service-with-a-name-that-is-too-long-for-it-*…"
    })
    void clients_whose_ids_differ_in_a_uuid_count_as_one(String format, String pattern) throws Exception {
        Random random = new Random(37);
        for (int i = 0; i < 20; i++) {
            bring(1, "10.0.0.7", format.formatted(new UUID(random.nextLong(), random.nextLong())), 0);
        }
        String said = clients.describe("alice", 0);
        assertTrue(said.contains("100 % from 10.0.0.7 client.id \"" + pattern + "\""), said);
    }
}
