package io.tollgate.measure;

import static io.tollgate.measure.DocsPart.format;
import static io.tollgate.measure.Probed.MILLION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tollgate.it.agent.Eventually;
import io.tollgate.it.agent.Guarded;
import io.tollgate.it.broker.BrokerProcess;
import io.tollgate.it.broker.Jmx;
import io.tollgate.it.client.BatchSender;
import io.tollgate.measure.OneShots.Shape;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the heap of a one-shot producer's entry, and checks that PackedBytes tells the truth.
 */
class HeapBytes {
    private static final DocsPart PART = new DocsPart("docs/measurements.md", "test-heap-cost TEST=HeapBytes");
    private static final double AIM_BYTES = 16;
    /** How far PackedBytes may be from the histogram. */
    private static final double TOLERANCE = 0.1;

    /** Half a million entries exceed this heap's budget, and a million fit its stock limit. */
    private static final int HEAP_MB = 512;

    private static final double MIB = 1 << 20;

    /** Bytes for each entry. */
    private record Row(Shape shape, double stock, double packed, double counted) {}

    @Test
    void a_packed_entry_takes_at_most_16_bytes(@TempDir Path directory) throws Exception {
        List<Row> rows = new ArrayList<>();
        try (Probed stock = Probed.stock(directory);
                Probed guarded = new Probed(Guarded.broker("heap-bytes").heapMb(HEAP_MB), directory)) {
            // What the first use of this code allocates belongs to no entry.
            measure(stock, guarded, "warm-up", Shape.QUIET, MILLION / 2);
            for (Shape shape : Shape.values()) {
                rows.add(measure(stock, guarded, shape.name(), shape, MILLION));
            }
            Probed.assertNothingLost(guarded.broker());
            double one = rows.get(0).stock();
            double five = stockBytesAfterFiveBatches(stock);
            assertTrue(one > 150 && one < 300, "bytes after one batch: " + one);
            assertTrue(five > one + 4 * 30 && five < 500, "bytes after five batches: " + five);
        }
        PART.writeParagraph(text(rows));
        for (Row row : rows) {
            assertEquals(row.packed(), row.counted(), TOLERANCE * row.packed(), row.toString());
            assertTrue(row.shape() == Shape.RANDOM || row.packed() <= AIM_BYTES, row.toString());
        }
    }

    private static String text(List<Row> rows) {
        List<String> packed = rows.stream()
                .map(row -> format("%.1f in %s", row.packed(), row.shape().description))
                .toList();
        return format(
                "A stock entry takes %.0f bytes. A packed one takes %s.",
                rows.get(0).stock(), DocsPart.list(packed));
    }

    private static Row measure(Probed stock, Probed guarded, String topic, Shape shape, int entries) throws Exception {
        double stockBytes = stockBytes(stock, topic, shape, entries) / entries;
        BrokerProcess broker = guarded.broker();
        Probed.setShare(broker, 0.25, HEAP_MB);
        broker.createTopic(topic, 1);
        fill(guarded, topic, shape, entries);
        packNearlyAll(broker, entries);
        long packed = Guarded.total(broker, "PackedEntries");
        assertEquals(0, Guarded.total(broker, "StoredEntries"));
        long counted = Guarded.total(broker, "PackedBytes");
        double packedBytes = bytesThatExpire(guarded, topic) - (entries - packed) * stockBytes;
        Eventually.assertEquals(0L, () -> Guarded.total(broker, "PackedEntries"));
        return new Row(shape, stockBytes, packedBytes / packed, (double) counted / packed);
    }

    /** Kafka's map keeps its table after the expiry, so this compares with the empty log. */
    private static double stockBytes(Probed stock, String topic, Shape shape, int entries) throws Exception {
        stock.broker().createTopic(topic, 1);
        double emptyMb = live(stock).withoutBytesMb();
        fill(stock, topic, shape, entries);
        double fullMb = live(stock).withoutBytesMb();
        stock.probe().expire(topic, Probed.ALL_EXPIRED_MS);
        return (fullMb - emptyMb) * MIB;
    }

    /** Returns the bytes of a full entry. Kafka keeps the last five batches of each producer. */
    private static double stockBytesAfterFiveBatches(Probed stock) throws Exception {
        int partitions = 20;
        int producers = 2_500;
        stock.broker().createTopic("full", partitions);
        double emptyMb = live(stock).withoutBytesMb();
        try (BatchSender client = new BatchSender(stock.broker(), "", "127.0.0.1")) {
            for (long id = 0; id < producers; id++) {
                for (int sequence = 0; sequence < 5; sequence++) {
                    assertEquals(
                            Errors.NONE,
                            client.send("full", partitions, id, sequence).error());
                }
            }
        }
        long entries = stock.broker().producerIdCount();
        assertEquals(partitions * producers, entries);
        return (live(stock).withoutBytesMb() - emptyMb) * MIB / entries;
    }

    private static void fill(Probed side, String topic, Shape shape, int entries) throws Exception {
        side.probe().fill(topic, shape, entries);
        assertEquals(entries, side.broker().producerIdCount());
    }

    /**
     * Lowers the budget until the packed entries take two fifths of it. At half of it, they would
     * move to disk.
     */
    private static void packNearlyAll(BrokerProcess broker, int entries) throws Exception {
        Eventually.assertAbove(0, () -> Guarded.total(broker, "PackedEntries"));
        double each = (double) Guarded.total(broker, "PackedBytes") / Guarded.total(broker, "PackedEntries");
        Probed.setShare(broker, 2.5 * each * entries / (HEAP_MB * MIB), HEAP_MB);
        Eventually.assertAtMost(
                0, () -> Guarded.total(broker, "HeapUsedBytes") - Guarded.total(broker, "HeapBudgetBytes"));
    }

    /**
     * Over the time of a fill, the rest of the heap changes by more than the packed entries take.
     */
    private static double bytesThatExpire(Probed guarded, String topic) throws Exception {
        double fullMb = live(guarded).mb();
        guarded.probe().expire(topic, Probed.ALL_EXPIRED_MS);
        return (fullMb - live(guarded).mb()) * MIB;
    }

    private static Jmx.Live live(Probed side) throws Exception {
        try (Jmx jmx = side.broker().openJmx()) {
            return jmx.live();
        }
    }
}
