package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerBuilder;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.ClientRun;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends PagerDuty's whole day to a broker whose agent has no setting, on the smallest heap that
 * keeps it all.
 *
 * <p>The packed state must stay below the budget. Above it, this fast flood might still lose
 * nothing, but a real day would forget idle entries. So a short flood first measures the bytes of
 * an entry, and the heap follows from them.
 */
class HeapDay {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-day");
    private static final long DAY = 100_000_000;
    private static final long PRODUCERS = Long.getLong("tollgate.day.producers", DAY);
    private static final long TRIAL_PRODUCERS = 1_000_000;
    private static final double DEFAULT_SHARE = 0.25;
    /** Larger IDs and offsets take a few more bytes in each block. */
    private static final double MARGIN = 1.03;

    private static final int LEAST_HEAP_MB = 128;
    private static final int STEPS = 100;
    /** This part of each step comes over the network. All of the day would take an hour. */
    private static final int SENT_DIVISOR = 50;

    private static final int RETRIED_REQUESTS = 1_000;
    private static final double MIB = 1 << 20;

    @Test
    @Timeout(value = 3, unit = TimeUnit.HOURS)
    void a_whole_day_of_the_flood_is_kept(@TempDir Path directory) throws Exception {
        int heapMb = Integer.getInteger("tollgate.heap.mb", 0);
        if (heapMb == 0) {
            heapMb = smallestHeapMb();
        }
        GcLog gcLog = new GcLog(directory.resolve("gc.log"));
        try (Probed probed = new Probed(broker(heapMb).jvmArgument(gcLog.option()), directory);
                DayFlood flood = new DayFlood(probed.broker(), PRODUCERS)) {
            BrokerProcess broker = probed.broker();
            gcLog.skipToNow();
            double minutes = send(probed, flood);
            long retries = flood.retry(RETRIED_REQUESTS);
            GcLog.Pauses pauses = gcLog.read();
            assertEquals(flood.sent(), broker.producerIdCount());
            assertFits(broker);
            String state = format(
                    "With %,d MiB of heap, the broker took %,d producers in %.0f minutes, and refused and forgot"
                            + " none. It packed %,d entries into %.2f bytes each: %,.0f MiB, of a budget of %,.0f MiB."
                            + " The live heap was %,.0f MiB.",
                    heapMb,
                    flood.sent(),
                    minutes,
                    Guarded.total(broker, "PackedEntries"),
                    bytesEach(broker),
                    Guarded.total(broker, "PackedBytes") / MIB,
                    Guarded.total(broker, "HeapBudgetBytes") / MIB,
                    liveMb(broker));
            String text = format(
                    "%s It recognised all %,d batches that were sent again. The median pause was %,.0f ms and the"
                            + " longest %,.0f ms, with %d full collections.",
                    state, retries, pauses.quantile(0.5), pauses.quantile(1), pauses.full());
            if (PRODUCERS == DAY) {
                PART.writeParagraph(text);
            } else {
                ClientRun.tell("%s", DocsPart.wrap(text));
            }
        }
    }

    private static int smallestHeapMb() throws Exception {
        try (BrokerProcess broker = broker(LEAST_HEAP_MB).start();
                DayFlood flood = new DayFlood(broker, TRIAL_PRODUCERS)) {
            flood.send(TRIAL_PRODUCERS);
            double each = bytesEach(broker);
            int heapMb = Math.max(LEAST_HEAP_MB, heapMb(PRODUCERS, each));
            ClientRun.tell(
                    "  %.2f bytes for each entry: a day needs %,d MiB of heap, this run gets %,d",
                    each, heapMb(DAY, each), heapMb);
            return heapMb;
        }
    }

    private static int heapMb(long producers, double bytesEach) {
        return (int) Math.ceil(MARGIN * producers * bytesEach / DEFAULT_SHARE / MIB);
    }

    private static BrokerBuilder broker(int heapMb) {
        return Guarded.broker("heap-day")
                .asInProduction()
                .heapMb(heapMb)
                // The first records' times are nearly a day old, and must outlast the run.
                .property("producer.id.expiration.ms", "172800000")
                // The day has 7 GB of records. Entries stay when their records are deleted.
                .property("log.segment.bytes", "67108864")
                .property("log.retention.bytes", "1")
                .property("log.retention.check.interval.ms", "30000");
    }

    /** @return the minutes that it took */
    private static double send(Probed probed, DayFlood flood) throws Exception {
        BrokerProcess broker = probed.broker();
        long start = System.nanoTime();
        for (int step = 1; step <= STEPS; step++) {
            flood.send(PRODUCERS / STEPS / SENT_DIVISOR);
            flood.replicate(probed.probe(), PRODUCERS * step / STEPS - flood.sent());
            assertFits(broker);
            ClientRun.tell(
                    "  %,d producers in %.0f s, %.2f bytes for each packed entry",
                    flood.sent(), (System.nanoTime() - start) / 1e9, bytesEach(broker));
        }
        return (System.nanoTime() - start) / 60e9;
    }

    private static void assertFits(BrokerProcess broker) throws Exception {
        Probed.assertNothingLost(broker);
        assertEquals(0, Guarded.total(broker, "HeapStep"));
        long packed = Guarded.total(broker, "PackedBytes");
        long budget = Guarded.total(broker, "HeapBudgetBytes");
        assertTrue(packed <= budget, packed + " packed bytes are more than the budget of " + budget);
    }

    private static double bytesEach(BrokerProcess broker) throws Exception {
        return (double) Guarded.total(broker, "PackedBytes") / Math.max(1, Guarded.total(broker, "PackedEntries"));
    }

    private static double liveMb(BrokerProcess broker) throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.live().mb();
        }
    }
}
