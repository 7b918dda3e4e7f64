package io.tollgate.measure;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Makes the batches of producers that write once, as one partition sees them. */
public final class OneShots {
    public enum Shape {
        QUIET("a partition without other traffic"),
        BUSY("a busy partition"),
        RANDOM("a busy partition with random IDs and times");

        final String description;

        Shape(String description) {
            this.description = description;
        }
    }

    /** On average, one ID in 60 comes here: 20 partitions, and three brokers that hand out IDs. */
    private static final int MOST_ID_GAP = 120;
    /** As with 4.2 million producers an hour in 20 partitions. */
    private static final int MS_BETWEEN = 17;

    private static final int MOST_RECORDS = 10;
    private static final int MOST_RECORDS_BETWEEN = 2_000;
    private static final int MOST_CLOCK_SKEW_MS = 5_000;
    private static final int SPAN_MS = 12 * 3_600_000;
    private static final int MOST_BATCH_BYTES = 200;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Shape shape;
    private final long firstTimeMs = System.currentTimeMillis() - SPAN_MS;
    private long id = 1_000_000_000;
    private long timeMs = firstTimeMs;
    private long offset;

    OneShots(Shape shape, long offset) {
        this.shape = shape;
        this.offset = offset;
    }

    /** Other producers' records are left out, as after a compaction. */
    MemoryRecords next(int producers) {
        ByteBuffer batches = ByteBuffer.allocate(producers * MOST_BATCH_BYTES);
        for (int i = 0; i < producers; i++) {
            batches.put(next().buffer());
        }
        return MemoryRecords.readableRecords(batches.flip());
    }

    private MemoryRecords next() {
        id += 1 + random.nextInt(MOST_ID_GAP);
        timeMs += random.nextInt(2 * MS_BETWEEN);
        return switch (shape) {
            case QUIET -> batch(id, timeMs);
            case BUSY -> batch(id, timeMs + random.nextInt(-MOST_CLOCK_SKEW_MS, MOST_CLOCK_SKEW_MS));
            case RANDOM -> batch(random.nextLong(Long.MAX_VALUE), firstTimeMs + random.nextInt(SPAN_MS));
        };
    }

    private MemoryRecords batch(long producerId, long recordTimeMs) {
        boolean isBusy = shape != Shape.QUIET;
        SimpleRecord[] records = new SimpleRecord[isBusy ? 1 + random.nextInt(MOST_RECORDS) : 1];
        Arrays.fill(records, new SimpleRecord(recordTimeMs, null, new byte[1]));
        long first = offset + (isBusy ? random.nextInt(MOST_RECORDS_BETWEEN) : 0);
        offset = first + records.length;
        return MemoryRecords.withIdempotentRecords(first, Compression.NONE, producerId, (short) 0, 0, 0, records);
    }
}
