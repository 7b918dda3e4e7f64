package io.tollgate.kafka.explain.pressure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.kafka.sim.FakeLog;
import io.tollgate.kafka.sim.FakeRequests.Sender;
import io.tollgate.kafka.sim.Simulation;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Whom the heap's log messages name, if a neighbour brings many producer IDs and little state. */
class NamingTest extends Simulation {
    private static final String PACKS = "Tollgate packs producers";
    private static final String REFUSES = "Tollgate refuses new producers";
    private static final Sender EXPORT = Sender.of("shared", 1).withClientId("export");
    private static final Sender BILLING = Sender.of("shared", 2).withClientId("billing");

    private final List<FakeLog> wide = topic("wide", 100);
    private final List<FakeLog> narrow = topic("narrow", 1);

    private void start(int producers, Sender sender, List<FakeLog> partitions) {
        for (int i = 0; i < producers; i++) {
            broker.produce(sender, newProducerId(), partitions);
        }
    }

    /** As a Java producer does, which is known after its first request. */
    private void writeOneByOne(Sender sender, long producerId) {
        wide.forEach(log -> broker.produce(sender, producerId, List.of(log)));
    }

    /** Calls the clients once a second, until the log has such a message. */
    private String until(String beginning, LongConsumer clients) {
        for (int second = 0; lines(beginning).isEmpty(); second++) {
            assertTrue(second < 3_600, "no line begins with " + beginning);
            clients.accept(second);
            broker.advance(SECOND);
        }
        return lines(beginning).get(0);
    }

    private static void assertHas(String pattern, String line) {
        assertTrue(Pattern.compile(pattern).matcher(line).find(), line);
    }

    private static void assertNamesOnlyExport(String line) {
        assertHas("bytes: user shared \\(100 %\\), at 0.0.0.1 \\((9\\d|100) %\\)", line);
        assertFalse(line.contains("0.0.0.2"), line);
    }

    @Test
    void the_topic_with_most_entries_is_named_after_a_startup() {
        machine.isStarting = true;
        broker.restart();
        fill(narrow.get(0), 0, UNPACKED + 100);
        idle(SECOND);
        wide.forEach(log -> fill(log, 0, 40));
        idle(HOUR);
        // The few entries that stay unpacked take more heap than all the packed ones.
        broker.probe().packer().packDownTo(0);
        fill(narrow.get(0), 0, UNPACKED / 2);
        machine.isStarting = false;
        idle(MINUTE);
        assertHas("8\\d % of the entries are in topic wide", lines(PACKS).get(0));
        assertEquals("wide", broker.text("HeapTopTopic"));
    }

    @Test
    void a_healthy_topic_is_not_blamed_for_a_leak_that_spreads_over_many() {
        fill(narrow.get(0), 0, UNPACKED / 10);
        List<FakeLog> tenants =
                IntStream.range(0, 40).mapToObj(n -> log("tenant-" + n)).toList();
        String line = until(PACKS, second -> start(1, EXPORT, tenants));
        assertHas("No topic stands out: the entries are spread over 41 topics\\. ", line);
        assertFalse(line.contains("narrow"), line);
        assertEquals("", broker.text("HeapTopTopic"));
    }

    @Test
    void producers_that_keep_writing_are_no_leak() {
        run(MINUTE, second -> {
            for (int pod = 0; pod < 22; pod++) {
                broker.produce(Sender.of("fleet", pod), pod, wide);
            }
        });
        assertTrue(broker.jmx("PackedEntries") > 0);
        assertHas(
                "^The packed producers keep writing, so add heap",
                probe.diagnostics().fix());

        run(MINUTE, second -> start(1, EXPORT, wide));
        assertHas("reuse one producer", probe.diagnostics().fix());
    }

    @Test
    void the_log_and_jmx_both_say_when_to_add_heap_before_steady_pods_write_again() {
        for (int pod = 0; pod < 22; pod++) {
            broker.produce(Sender.of("fleet", pod), pod, wide);
        }
        idle(MINUTE);
        String advice = probe.diagnostics().fix();
        assertHas("^Let clients reuse one producer\\. If no broker names a leak .* add heap", advice);
        assertTrue(lines(PACKS).get(0).endsWith(advice), lines(PACKS).get(0));
    }

    @Test
    void a_slow_leak_is_named_once_the_broker_packs_and_its_fix_is_not_more_heap() {
        run(20 * MINUTE, 15 * SECOND, step -> start(1, EXPORT, narrow));
        assertEquals("", broker.text("StopAdvice"));
        fill(wide.get(0), 0, UNPACKED + 100);
        run(MINUTE, 15 * SECOND, step -> start(1, EXPORT, narrow));
        assertEquals("user shared, at 0.0.0.1 client.id \"export\"", broker.text("HeapTopClient"));
        assertEquals("shared\texport\tnarrow", broker.text("HeapTopSource"));
        assertEquals("Let the client reuse one producer", broker.text("HeapFix"));
    }

    @Test
    void a_healthy_client_with_most_bytes_is_not_named_in_place_of_the_leak() {
        start(1_100, BILLING, narrow);
        start(24, EXPORT, wide);
        idle(MINUTE);
        assertEquals("user shared, at 0.0.0.2 client.id \"billing\"", broker.text("HeapTopClient"));
        assertHas("--entity-name billing$", broker.text("StopAdvice"));
        assertEquals(1, broker.status().exitStatus());
    }

    @Test
    void a_light_client_that_starts_is_not_blamed_for_a_leak_that_has_paused() {
        start(80, EXPORT, wide);
        idle(HOUR);
        start(2, BILLING, narrow);
        idle(MINUTE);
        assertEquals("", broker.text("HeapTopClient"));
    }

    @Test
    void few_wide_producers_outweigh_many_narrow_ones() {
        assertNamesOnlyExport(until(PACKS, second -> {
            start(5, BILLING, narrow);
            start(1, EXPORT, wide);
        }));
    }

    @Test
    void entries_count_that_a_producer_adds_once_it_is_known() {
        assertNamesOnlyExport(until(PACKS, second -> {
            long producerId = newProducerId();
            broker.produce(EXPORT, producerId, wide.subList(0, 1));
            start(5, BILLING, narrow);
            writeOneByOne(EXPORT, producerId);
        }));
    }

    /** A busy machine slows a flood, but not a service that restarts by the clock. */
    @Test
    void a_slow_flood_does_not_make_a_steady_neighbour_look_large() {
        assertNamesOnlyExport(until(PACKS, second -> {
            start(1, BILLING, narrow);
            start(6, EXPORT, wide);
        }));
    }

    @Test
    void the_addresses_of_one_application_are_weighed_too() {
        String line = until(PACKS, second -> {
            start(5, BILLING.withClientId("export"), narrow);
            start(1, EXPORT, wide);
        });
        assertNamesOnlyExport(line);
    }

    @Test
    void open_transactions_count_for_their_client() {
        assertNamesOnlyExport(until(REFUSES, second -> {
            start(20, BILLING, narrow);
            long producerId = newProducerId();
            broker.init(EXPORT, producerId);
            wide.forEach(log -> broker.begin(EXPORT, producerId, List.of(log)));
        }));
    }

    @Test
    void transactional_ids_count_for_as_long_as_kafka_keeps_them() {
        while (broker.stateBytes() < 0.95 * BUDGET_BYTES) {
            assertTrue(broker.init(EXPORT, newProducerId()));
        }
        idle(2 * DAY);
        broker.init(BILLING, newProducerId());
        assertNamesOnlyExport(until(PACKS, second -> start(1, BILLING, narrow)));
    }

    @Test
    void sensors_count_for_the_client_that_numbers_its_ids() {
        machine.sensors.bytesEach = 1_000;
        assertNamesOnlyExport(until(REFUSES, second -> {
            start(100, BILLING, narrow);
            for (int i = 0; i < 100; i++) {
                start(1, EXPORT.withClientId("export-" + second + "-" + i), narrow);
            }
        }));
    }
}
