package io.tollgate.it.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.Ci;
import io.tollgate.it.Size;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.BuildTree;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.broker.Outcome;
import io.tollgate.it.client.BatchSender;
import io.tollgate.it.client.Flood;
import io.tollgate.it.client.RawProducer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A flood of producer IDs on a small heap. {@code make test-flood} sends ten million. */
@Ci
class FloodIT {
    private static final long COUNT = Long.getLong("tollgate.flood", Size.of(60_000, 200_000));
    private static final int HEAP_MB = 256;
    private static final int RATE = 50;
    /** Above every producer ID that the broker hands out. */
    private static final long FIRST = 1_000_000;
    /**
     * The agent remembers refused IDs up to a limit, which these reach before the heap is measured.
     */
    private static final int WARM_UP = 20_000;
    /**
     * Tolerance for the JVM's own classes and caches. The flood's state would be many times that.
     */
    private static final double SLACK_MB = 3;
    /** Further tolerance, for the buffers of KRaft ({@link Jmx.Live}). */
    private static final double BUFFERS_MB = 40;

    @Test
    void a_flood_of_new_producer_ids_leaves_the_heap_of_a_small_broker_flat() throws Exception {
        try (BrokerProcess broker = Guarded.broker("flood")
                .heapMb(HEAP_MB)
                .property(Guarded.RATE, Integer.toString(RATE))
                // Kafka mutes a refused connection for this time. A short one keeps the flood fast.
                .property(Guarded.MAX_THROTTLE, "1")
                .start()) {
            broker.createTopic("flood", 1);
            broker.createTopic("calm", 1);
            try (Jmx jmx = broker.openJmx();
                    RawProducer calm = new RawProducer(broker, "", 60_000)) {
                assertEquals(Errors.NONE, calm.send("calm", 1, 1).error());
                try (Flood warmUp = Flood.atFullSpeed(broker, "flood", FIRST, WARM_UP)) {
                    assertTrue(warmUp.await(300_000), "after " + warmUp.totals());
                }
                Jmx.Live before = jmx.live();

                List<Jmx.Live> heap = new ArrayList<>();
                long start = System.nanoTime();
                Flood.Totals totals;
                try (Flood flood = Flood.atFullSpeed(broker, "flood", FIRST + WARM_UP, COUNT)) {
                    int sequence = 0;
                    while (!flood.await(heap.isEmpty() ? 1_000 : 5_000)) {
                        heap.add(jmx.live());
                        // The producer from before the flood still gets through.
                        assertEquals(
                                Errors.NONE,
                                calm.send("calm", 0, 1, 1, (short) 0, ++sequence, (short) 1)
                                        .error());
                    }
                    totals = flood.totals();
                }
                double seconds = (System.nanoTime() - start) / 1e9;
                heap.add(jmx.live());
                double most = heap.stream().mapToDouble(Jmx.Live::mb).max().orElseThrow();
                double mostWithoutBytes = heap.stream()
                        .mapToDouble(Jmx.Live::withoutBytesMb)
                        .max()
                        .orElseThrow();
                Jmx.Live after = heap.get(heap.size() - 1);
                long admitted = Guarded.total(broker, "Admitted");
                String report = String.format(
                        Locale.ROOT,
                        "%,d producer IDs in %,d s, %,d a second, to a broker with %d MB of heap: "
                                + "%d admitted in all, %,d refused, %d in the broker%n"
                                + "heap after a full collection: %.1f MB before, %.1f at most, %.1f at the end; "
                                + "without byte arrays %.1f, %.1f, %.1f%n",
                        totals.sent(),
                        Math.round(seconds),
                        Math.round(totals.sent() / seconds),
                        HEAP_MB,
                        admitted,
                        totals.refused(),
                        jmx.producerIdCount(),
                        before.mb(),
                        most,
                        after.mb(),
                        before.withoutBytesMb(),
                        mostWithoutBytes,
                        after.withoutBytesMb());
                Files.writeString(BuildTree.itTarget().resolve("flood.txt"), report);

                assertEquals(COUNT, totals.sent());
                assertEquals(COUNT, totals.accepted() + totals.refused(), report);
                assertTrue(mostWithoutBytes <= before.withoutBytesMb() + SLACK_MB, report);
                assertTrue(most <= before.mb() + SLACK_MB + BUFFERS_MB, report);
                assertEquals(admitted, jmx.producerIdCount(), report);
                // A token comes every 72 s.
                assertTrue(
                        admitted >= RATE
                                && admitted <= RATE + 2 + RATE * ((System.nanoTime() - start) / 1e9 + 300) / 3_600,
                        report);
                assertEquals(WARM_UP + COUNT + 1 - admitted, Guarded.total(broker, "Throttled"), report);
                assertSeveralInOneRequestCountOnce(broker);
                assertEquals(0, Guarded.total(broker, "Faults"));
            }
            assertEquals(Outcome.RUNNING, broker.outcome());
        }
    }

    /**
     * A request with several new producer IDs is refused as a whole, and counts once. No client
     * library sends one.
     */
    private static void assertSeveralInOneRequestCountOnce(BrokerProcess broker) throws Exception {
        int each = 20;
        int requests = 1_000;
        broker.createTopic("several", each);
        long before = Guarded.total(broker, "Throttled");
        long held = broker.producerIdCount();
        try (BatchSender client = new BatchSender(broker, "", "127.0.0.1")) {
            assertEquals(requests, client.scatter("several", each, 1_000 * FIRST, requests), "refused");
        }
        assertEquals(held, broker.producerIdCount());
        assertEquals(before + requests, Guarded.total(broker, "Throttled"));
    }
}
