package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A warning about the heap is short. It has the gauge, the risk, the client and the right fix. */
class WarningsTest extends Simulation {
    private static final int LONGEST = 420;
    private static final List<String> APPLICATIONS = List.of("checkout", "checkout", "checkout", "billing", "search");
    private static final Map<String, String> RISKS = Map.of(
            "Tollgate packs", "loses nothing",
            "Tollgate expires", "metrics",
            "Tollgate moves", "nothing is lost",
            "Tollgate refuses new", "can fail",
            "Tollgate expects to refuse", "can fail",
            "Tollgate expects that", "would",
            "Tollgate in mode", "fill the heap");

    private final List<FakeLog> topics =
            IntStream.range(0, 3).mapToObj(n -> log("payment-events-" + n)).toList();

    enum Leak {
        PRODUCERS(2.2 * BUDGET, "reuse one producer"),
        FULL_DISK(2.2 * BUDGET, "reuse one producer"),
        TRANSACTIONS(0.3 * BUDGET, "commit or abort"),
        IDS(0.3 * BUDGET, "reuse its transactional IDs"),
        CLIENT_IDS(8 * BUDGET, "one client.id");

        private final double inWindow;
        private final String fix;

        Leak(double inWindow, String fix) {
            this.inWindow = inWindow;
            this.fix = fix;
        }
    }

    /** Several users, applications and topics and a hundred pods leave much to name. */
    private void send(Leak leak) {
        long id = newProducerId();
        Sender sender =
                Sender.of("shop-" + id % 2, (int) (id % 101)).withClientId(APPLICATIONS.get((int) (id % 5)) + "-" + id);
        List<FakeLog> partition = List.of(topics.get((int) (id % 3)));
        switch (leak) {
            case PRODUCERS, FULL_DISK, CLIENT_IDS -> broker.produce(sender, id, partition);
            case TRANSACTIONS -> broker.begin(sender, id, partition);
            case IDS -> broker.init(sender, id);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PRODUCERS, enforce, Tollgate moves",
        "PRODUCERS, pack, Tollgate moves",
        "FULL_DISK, enforce, Tollgate refuses new",
        "FULL_DISK, pack, Tollgate in mode pack would refuse",
        "PRODUCERS, observe, Tollgate in mode observe would pack",
        "TRANSACTIONS, enforce, Tollgate refuses new",
        "IDS, enforce, Tollgate refuses new",
        "IDS, pack, Tollgate in mode pack would refuse",
        "CLIENT_IDS, enforce, Tollgate refuses new"
    })
    void each_warning_on_the_way_fits_its_leak(Leak leak, String mode, String last) {
        change(settings(Map.of("producer.id.quota.mode", mode)));
        machine.sensors.bytesEach = leak == Leak.CLIENT_IDS ? 1_000 : 0;
        machine.freeBytes = () -> leak == Leak.FULL_DISK ? 0 : Long.MAX_VALUE;
        for (int second = 0; lines(last).isEmpty(); second++) {
            assertTrue(second < 3_600, "no line begins with " + last);
            atRate(second, leak.inWindow, () -> send(leak));
            broker.advance(SECOND);
        }
        for (String line : lines("Tollgate ")) {
            if (RISKS.keySet().stream().anyMatch(line::startsWith)) {
                assertWarns(line, "user shop-", leak.fix);
            }
        }
        // This heap is so small that its warnings can come before the evidence of a leak.
        machine.freeBytes = () -> Long.MAX_VALUE;
        run(WINDOW, second -> atRate(second, leak.inWindow, () -> send(leak)));
        assertTrue(broker.text("HeapTopSource").contains("\tcheckout-{number}\t"), broker.text("HeapTopSource"));
    }

    @Test
    void a_warning_names_a_leak_that_is_known() {
        for (int second = 0; lines("Tollgate moves").isEmpty(); second++) {
            broker.produce(
                    Sender.of("shop", 1).withClientId("checkout-" + second), newProducerId(), topics.subList(0, 1));
            broker.advance(100);
        }
        assertWarns(lines("Tollgate moves").get(0), "The leak is client.id \"checkout-{number}\" of user shop.");
    }

    @Test
    void a_follower_points_to_the_leaders() {
        fill(topics.get(0), 0, 3 * BUDGET);
        idle(MINUTE);
        assertWarns(lines("Tollgate moves").get(0), "payment-events-0", "other leaders");
    }

    @Test
    void the_beginning_of_packing_opens_with_the_size_and_not_with_the_low_percentage() {
        fill(topics.get(0), 0, UNPACKED + 100);
        idle(MINUTE);
        String line = lines("Tollgate packs").get(0);
        assertTrue(line.matches("\\D+ took \\S+ MB, \\D+ is at \\d+ % of its heap limit\\..*"), line);
    }

    @Test
    void the_end_of_packing_is_no_all_clear() {
        machine.transactionalIds = 2 * BUDGET * 94 / 100;
        fill(topics.get(0), 0, UNPACKED / 4);
        idle(HOUR);
        String line = lines("Tollgate no longer packs").get(0);
        assertTrue(line.matches(".* at 9\\d % of its heap limit"), line);
    }

    @Test
    void a_startup_has_no_log_message_for_each_partition() {
        topic("wide", 500).forEach(log -> fill(log, 0, 15));
        idle(MINUTE);
        broker.restart();
        assertEquals(3, lines("Tollgate has loaded").size(), lines("Tollgate has loaded")::toString);
    }

    private void assertWarns(String line, String... parts) {
        // The test's own directory has another length on each machine.
        int length = line.replace(topics.get(0).disk(), "/var/lib/kafka").length();
        assertTrue(length <= LONGEST, length + " characters: " + line);
        assertTrue(line.matches(".* is at \\d+ % of its (heap|disk) limit.*"), line);
        assertFalse(line.split("\\. ")[0].contains(" 0 % of its"), line);
        RISKS.forEach((beginning, risk) -> assertTrue(!line.startsWith(beginning) || line.contains(risk), line));
        for (String part : parts) {
            assertTrue(line.contains(part), part + " is not in: " + line);
        }
    }

    @Test
    void a_single_refusal_is_in_the_singular() {
        machine.freeBytes = () -> 0;
        List<FakeLog> flooded = topic("flooded", 4);
        for (int producers = 0; produce("leak", 1, flooded); producers++) {
            assertTrue(producers < BUDGET, "nobody is refused");
            broker.advance(10);
        }
        idle(HOUR);
        String line = lines("Tollgate no longer refuses").get(0);
        assertTrue(line.contains(": 1 request in "), line);
    }
}
