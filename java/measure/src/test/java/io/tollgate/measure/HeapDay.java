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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends PagerDuty's whole day into one partition of a broker with 128 MiB of heap, whose agent has
 * no setting.
 */
class HeapDay {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-day");
    private static final long DAY = 100_000_000;
    private static final long PRODUCERS = Long.getLong("tollgate.day.producers", DAY);
    private static final int HEAP_MB = 128;
    private static final String TOPIC = "flooded";

    /** The producers between two checks of the broker. */
    private static final long STEP = 1_000_000;
    /** The producers of a step that come over the network. All of the day would take an hour. */
    private static final long SENT_IN_STEP = 1_000;

    private static final int RETRIES = 10_000;
    private static final double MIB = 1 << 20;

    /**
     * @param kept the producers at the last check at which none was forgotten or refused
     * @param longestWaitMs of another writer, outside a roll
     */
    private record Flooded(long kept, double longestWaitMs) {}

    @Test
    void a_whole_day_of_the_flood_is_kept(@TempDir Path directory) throws Exception {
        try (Probed guarded = new Probed(forDay(Guarded.broker("heap-day")), directory);
                DayFlood flood = new DayFlood(guarded.broker(), day())) {
            BrokerProcess broker = guarded.broker();
            Flooded flooded = send(guarded, flood);
            assertEquals(PRODUCERS, flooded.kept());
            assertAllKept(broker, flood);
            double liveMb = liveMb(broker);
            double storeMb = Guarded.total(broker, "StoreBytes") / MIB;

            guarded.kill();
            double recoveryS = start(broker, flood);
            assertAllKept(broker, flood);

            guarded.stop();
            double startS = start(broker, flood);
            assertAllKept(broker, flood);

            String kept = format(
                    "A broker with %d MiB of heap kept %,d producers, and refused none."
                            + " The other writer waited at most %.0f ms. ",
                    HEAP_MB, flooded.kept(), flooded.longestWaitMs());
            String text = format(
                    "The live heap was %.0f MiB, and the store took %,.0f MiB of disk. The broker recognised all of %,d"
                            + " retries after the flood, after `kill -9` and after a clean restart. Those starts took"
                            + " %.0f and %.0f s.",
                    liveMb, storeMb, RETRIES, recoveryS, startS);
            ClientRun.tell("%s", text);
            if (PRODUCERS == DAY) {
                PART.write(DocsPart.wrap(kept + text));
            }
        }
    }

    private static Day day() {
        return Day.endingNow(TOPIC, 1, Day.Ids.ASCENDING, PRODUCERS);
    }

    private static BrokerBuilder forDay(BrokerBuilder builder) {
        return builder.heapMb(HEAP_MB)
                // The first records' times are nearly a day old, and must outlast the run.
                .property("producer.id.expiration.ms", "172800000")
                // The day has 7 GB of records. Entries stay when their records are deleted.
                .property("log.retention.bytes", "1")
                .property("log.retention.check.interval.ms", "10000")
                .property("log.segment.delete.delay.ms", "10000")
                // A real day would have a checkpoint soon after each roll. Without it, a recovery
                // replays several segments.
                .property("log.flush.offset.checkpoint.interval.ms", "2000")
                // The broker is its own controller, which a recovery keeps waiting.
                .property("initial.broker.registration.timeout.ms", "600000");
    }

    /** Sends the day, but stops once the agent has forgotten or refused a producer. */
    private static Flooded send(Probed side, DayFlood flood) throws Exception {
        BrokerProcess broker = side.broker();
        long startNanos = System.nanoTime();
        Flooded flooded = new Flooded(0, 0);
        while (flood.sent() < PRODUCERS) {
            long end = Math.min(PRODUCERS, flood.sent() + STEP);
            flood.send(Math.min(SENT_IN_STEP, end - flood.sent()));
            double waitMs = flood.replicateBesideWriter(side.probe(), end - flood.sent());
            ClientRun.tell(
                    "  %,d producers in %.0f s; another writer waited up to %.0f ms",
                    end, (System.nanoTime() - startNanos) / 1e9, waitMs);
            if (Guarded.total(broker, "Forgotten") > 0 || Guarded.total(broker, "HeapStep") > 0) {
                break;
            }
            flooded = new Flooded(end, Math.max(flooded.longestWaitMs(), waitMs));
        }
        return flooded;
    }

    /** Starts the broker again, and returns the seconds until it serves the topic. */
    private static double start(BrokerProcess broker, DayFlood flood) throws Exception {
        long startNanos = System.nanoTime();
        broker.start();
        flood.reconnect();
        return (System.nanoTime() - startNanos) / 1e9;
    }

    private static void assertAllKept(BrokerProcess broker, DayFlood flood) throws Exception {
        assertEquals(PRODUCERS, broker.producerIdCount());
        assertTrue(Guarded.total(broker, "StoredEntries") > 0, "no entry is on disk");
        flood.retry(RETRIES);
        Probed.assertNothingLost(broker);
    }

    private static double liveMb(BrokerProcess broker) throws Exception {
        try (Jmx jmx = broker.openJmx()) {
            return jmx.live().mb();
        }
    }
}
